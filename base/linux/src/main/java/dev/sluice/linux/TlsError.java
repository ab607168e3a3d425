package dev.sluice.linux;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Says in words why TLS with another machine failed: the JDK's messages name its own classes, and
 * alerts as the protocol writes them.
 */
public final class TlsError {
  private static final Pattern ALERT = Pattern.compile("fatal alert: (\\w+)");

  /** The alerts and class names that the JDK puts in front of a message. */
  private static final Pattern NOISE =
      Pattern.compile("^\\(\\w+\\) |\\b(?:\\w+\\.)+\\w+Exception: ");

  private TlsError() {}

  /** The reason alone, about "it", the other machine. */
  public static String reason(Throwable fault) {
    var all = new StringBuilder();
    for (Throwable t = fault; t != null; t = t.getCause()) {
      all.append(t.getClass().getSimpleName()).append(' ').append(t.getMessage()).append(' ');
    }
    String said = all.toString();
    Matcher alert = ALERT.matcher(said);
    if (alert.find()) {
      return "it sent the TLS alert '"
          + alert.group(1).toLowerCase(Locale.ROOT).replace('_', ' ')
          + "'";
    }
    if (said.contains("unrecognized SSL message") || said.contains("not an SSL")) {
      return "it does not speak TLS on this port";
    }
    if (said.contains("subject field is empty") || said.contains("DN not allowed")) {
      return "its certificate has an empty subject or issuer, which Java cannot read: reissue it"
          + " with a subject such as /CN=NAME, or check the server with curl in a MISC_CHECK";
    }
    if (said.contains("CertificateExpired")) {
      return "its certificate has expired";
    }
    if (said.contains("CertificateNotYetValid")) {
      return "its certificate is not valid yet; do both clocks agree?";
    }
    if (said.contains("PKIX") || said.contains("trustAnchors")) {
      return "its certificate is not signed by a CA that this machine trusts";
    }
    if (said.contains("terminated the handshake")) {
      return "it closed the connection";
    }
    String message = fault.getMessage();
    return message == null ? "it violated the TLS protocol" : NOISE.matcher(message).replaceAll("");
  }
}
