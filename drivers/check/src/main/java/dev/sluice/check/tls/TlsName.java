package dev.sluice.check.tls;

import java.net.IDN;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.StandardConstants;
import org.jspecify.annotations.Nullable;

/**
 * A host name as TLS carries it (RFC 6066 section 3). The JDK's own type refuses names such as
 * {@code my_app.internal}, which are common in private networks.
 */
public final class TlsName extends SNIServerName {
  /** The longest name that the domain name system has (RFC 1035 section 2.3.4). */
  private static final int LONGEST = 255;

  private final String name;

  private TlsName(String name, byte[] encoded) {
    super(StandardConstants.SNI_HOST_NAME, encoded);
    this.name = name;
  }

  /**
   * The name in the value of a Host header, which may carry a port; null: there is none, as address
   * literals are not sent.
   */
  public static @Nullable TlsName ofHost(@Nullable String host) {
    if (host == null || host.startsWith("[")) {
      return null;
    }
    int colon = host.indexOf(':');
    if (colon >= 0 && host.indexOf(':', colon + 1) >= 0) {
      return null; // an IPv6 address without brackets
    }
    String name = colon < 0 ? host : host.substring(0, colon);
    name = ascii(name.endsWith(".") ? name.substring(0, name.length() - 1) : name);
    byte[] encoded = name.getBytes(StandardCharsets.UTF_8);
    boolean address = name.chars().allMatch(c -> c == '.' || (c >= '0' && c <= '9'));
    return address || encoded.length > LONGEST ? null : new TlsName(name, encoded);
  }

  private static String ascii(String name) {
    if (name.chars().allMatch(c -> c < 128)) {
      return name;
    }
    try {
      return IDN.toASCII(name, IDN.ALLOW_UNASSIGNED);
    } catch (IllegalArgumentException e) {
      return name; // as it is: the server may know it
    }
  }

  /** The name as text. */
  public String name() {
    return name;
  }
}
