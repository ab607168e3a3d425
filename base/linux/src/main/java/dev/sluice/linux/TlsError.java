package dev.sluice.linux;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Turns a failed TLS handshake into a readable reason, for health checks and for connections
 * between directors. The JDK's messages contain its own class names and the protocol's raw alert
 * names.
 */
public final class TlsError {
  private static final Pattern ALERT = Pattern.compile("fatal alert: (\\w+)");

  /** The alerts and class names that the JDK puts in front of a message. */
  private static final Pattern NOISE =
      Pattern.compile("^\\(\\w+\\) |\\b(?:\\w+\\.)+\\w+Exception: ");

  private TlsError() {}

  /** Returns only the reason. In the text, "it" means the remote host, which the caller names. */
  public static String reason(Throwable fault) {
    var all = new StringBuilder();
    for (Throwable t = fault; t != null; t = t.getCause()) {
      all.append(t.getClass().getSimpleName()).append(' ').append(t.getMessage()).append(' ');
    }
    String messages = all.toString();
    Matcher alert = ALERT.matcher(messages);
    if (alert.find()) {
      return "it sent the TLS alert '"
          + alert.group(1).toLowerCase(Locale.ROOT).replace('_', ' ')
          + "'";
    }
    if (messages.contains("unrecognized SSL message") || messages.contains("not an SSL")) {
      return "it does not speak TLS on this port";
    }
    if (messages.contains("subject field is empty") || messages.contains("DN not allowed")) {
      return "its certificate has an empty subject or issuer, which Java cannot read: reissue it"
          + " with a subject such as /CN=NAME, or check the server with curl in a MISC_CHECK";
    }
    if (messages.contains("Failed to parse server certificates")) {
      return unreadableCertificate(fault, messages);
    }
    if (messages.contains("CertificateExpired")) {
      return "its certificate has expired";
    }
    if (messages.contains("CertificateNotYetValid")) {
      return "its certificate is not valid yet; do both clocks agree?";
    }
    if (messages.contains("PKIX") || messages.contains("trustAnchors")) {
      return "its certificate is not signed by a CA that this machine trusts";
    }
    if (messages.contains("terminated the handshake")) {
      return "it closed the connection";
    }
    String message = fault.getMessage();
    return message == null ? "it violated the TLS protocol" : NOISE.matcher(message).replaceAll("");
  }

  private static String unreadableCertificate(Throwable fault, String messages) {
    String otherwise = ", or check the server with curl in a MISC_CHECK";
    if (messages.contains("Duplicate extensions")) {
      return "its certificate has an extension twice, which Java cannot read: reissue it with each"
          + " extension once"
          + otherwise;
    }
    if (messages.contains("ECParameters")) {
      return "its certificate has a key with explicit curve parameters, which Java cannot read:"
          + " reissue it with a named curve (ec_param_enc:named_curve)"
          + otherwise;
    }
    Throwable cause = fault;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return "Java cannot read its certificate ("
        + NOISE.matcher(String.valueOf(cause.getMessage())).replaceAll("")
        + "): reissue it"
        + otherwise;
  }
}
