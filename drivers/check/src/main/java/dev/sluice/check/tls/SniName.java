package dev.sluice.check.tls;

import java.net.IDN;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.StandardConstants;
import org.jspecify.annotations.Nullable;

/**
 * A host name for TLS Server Name Indication (RFC 6066 section 3). It replaces the JDK's {@code
 * SNIHostName}, which rejects names such as {@code my_app.internal} that are common in private
 * networks.
 */
public final class SniName extends SNIServerName {
  /** The maximum length of a domain name (RFC 1035 section 2.3.4). */
  private static final int MAX_NAME_BYTES = 255;

  private final String name;

  private SniName(String name, byte[] encoded) {
    super(StandardConstants.SNI_HOST_NAME, encoded);
    this.name = name;
  }

  /**
   * Extracts the name from the value of a Host header, which may include a port. Returns null for a
   * missing or overlong name, and for an IP address, which SNI must not carry.
   */
  public static @Nullable SniName ofHost(@Nullable String host) {
    if (host == null || host.startsWith("[")) {
      return null;
    }
    int colon = host.indexOf(':');
    if (colon >= 0 && host.indexOf(':', colon + 1) >= 0) {
      return null; // This is an IPv6 address without brackets.
    }
    String name = colon < 0 ? host : host.substring(0, colon);
    name = ascii(name.endsWith(".") ? name.substring(0, name.length() - 1) : name);
    byte[] encoded = name.getBytes(StandardCharsets.UTF_8);
    boolean address = name.chars().allMatch(c -> c == '.' || (c >= '0' && c <= '9'));
    return address || encoded.length > MAX_NAME_BYTES ? null : new SniName(name, encoded);
  }

  private static String ascii(String name) {
    if (name.chars().allMatch(c -> c < 128)) {
      return name;
    }
    try {
      return IDN.toASCII(name, IDN.ALLOW_UNASSIGNED);
    } catch (IllegalArgumentException e) {
      return name; // Send the name unconverted, since the server may know it in that form.
    }
  }

  public String name() {
    return name;
  }
}
