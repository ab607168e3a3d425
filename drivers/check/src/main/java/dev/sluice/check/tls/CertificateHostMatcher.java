package dev.sluice.check.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Matches a host name against a server's certificate, by the rules of OpenSSL's {@code
 * X509_check_host}. {@link CheckTlsContextCache} uses it for checks that verify the server.
 *
 * <p>The DNS names of subjectAltName apply, or the common name if there are none. Case is ignored.
 * A name may have one {@code *} at the start or the end of its first label, if at least two labels
 * follow. The wildcard covers letters, digits and hyphens. A name with an underscore matches only
 * literally.
 */
final class CertificateHostMatcher {
  private static final int DNS = 2;

  private static final String LABEL = "[0-9A-Za-z](?:[0-9A-Za-z-]*[0-9A-Za-z])?";
  private static final Pattern WILDCARD =
      Pattern.compile("(?!(?i:xn--))(?:\\*[0-9A-Za-z-]*|[0-9A-Za-z-]+\\*)(?:\\." + LABEL + "){2,}");
  private static final Pattern COVERED = Pattern.compile("[0-9A-Za-z-]*|\\*");
  private static final Pattern COMMON_NAME = Pattern.compile("(?:^|(?<!\\\\)[,+])CN=([^,+\\\\]+)");

  private CertificateHostMatcher() {}

  /** Returns the host names for which a certificate is valid. */
  static List<String> of(X509Certificate certificate) throws CertificateParsingException {
    var names = new ArrayList<String>();
    Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
    if (alternatives != null) {
      for (List<?> each : alternatives) {
        if (each.get(0).equals(DNS)) {
          names.add(String.valueOf(each.get(1)));
        }
      }
    }
    if (names.isEmpty()) {
      Matcher common = COMMON_NAME.matcher(certificate.getSubjectX500Principal().getName());
      while (common.find()) {
        names.add(common.group(1));
      }
    }
    return names;
  }

  /** Returns whether a name in a certificate, which may have a wildcard, matches the host. */
  static boolean covers(String name, String host) {
    if (name.equalsIgnoreCase(host)) {
      return true;
    }
    if (!WILDCARD.matcher(name).matches()) {
      return false;
    }
    int star = name.indexOf('*');
    String before = name.substring(0, star).toLowerCase(Locale.ROOT);
    String after = name.substring(star + 1).toLowerCase(Locale.ROOT);
    String asked = host.toLowerCase(Locale.ROOT);
    if (asked.length() < before.length() + after.length()
        || !asked.startsWith(before)
        || !asked.endsWith(after)) {
      return false;
    }
    String covered = asked.substring(before.length(), asked.length() - after.length());
    boolean whole = before.isEmpty() && after.startsWith(".");
    return COVERED.matcher(covered).matches()
        && (whole ? !covered.isEmpty() : !asked.startsWith("xn--"));
  }
}
