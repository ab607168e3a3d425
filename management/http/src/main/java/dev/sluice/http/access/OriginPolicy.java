package dev.sluice.http.access;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.Collection;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Protects the HTTP API against requests that other web sites make through the user's browser. It
 * refuses a request whose {@code Origin} header names another site (cross-site request forgery). It
 * also refuses a request whose {@code Host} header is not a known name of this director, because a
 * site can make its own name resolve to this host (DNS rebinding). The request handler applies
 * these checks to every request.
 */
public final class OriginPolicy {
  private static final int MISDIRECTED = 421;

  private OriginPolicy() {}

  /**
   * Returns the error response for a request from another site, or null if the request passes.
   *
   * @param host the {@code Host} header, or null; only old clients omit it, and no browser does
   * @param origin the {@code Origin} header, or null
   * @param scheme {@code http} or {@code https}
   * @param localAddress the address to which the client connected
   * @param names the allowed host names; {@code *.example.com} matches any name one level below
   *     that domain
   */
  public static @Nullable HttpError checkOrigin(
      @Nullable String host,
      @Nullable String origin,
      String scheme,
      InetAddress localAddress,
      Collection<String> names) {
    if (host != null && !isLocalName(hostName(host), localAddress, names)) {
      return new HttpError(
          MISDIRECTED,
          "this director is not known as '"
              + hostName(host)
              + "': use the host "
              + Addresses.text(localAddress)
              + ", or write 'name "
              + hostName(host)
              + "' into the block api");
    }
    if (origin != null && !origin.equalsIgnoreCase(scheme + "://" + host)) {
      return new HttpError(403, "requests from pages of " + origin + " are refused");
    }
    return null;
  }

  private static boolean isLocalName(
      String name, InetAddress localAddress, Collection<String> names) {
    if (name.equals(Addresses.text(localAddress)) || isLiteral(name, localAddress)) {
      return true;
    }
    if (localAddress.isLoopbackAddress() && name.equals("localhost")) {
      return true;
    }
    for (String known : names) {
      boolean below =
          known.startsWith("*.")
              && name.indexOf('.') > 0
              && name.substring(name.indexOf('.')).equals(known.substring(1));
      if (below || known.equals(name)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the name is an alternative spelling of this IPv6 address. */
  private static boolean isLiteral(String name, InetAddress localAddress) {
    if (name.indexOf(':') < 0) {
      return false;
    }
    try {
      return InetAddress.ofLiteral(name).equals(localAddress);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /**
   * Extracts the lowercase name from a {@code Host} header, without the port, brackets and a
   * trailing dot.
   */
  private static String hostName(String host) {
    String name = host.strip().toLowerCase(Locale.ROOT);
    if (name.startsWith("[")) {
      int end = name.indexOf(']');
      return end < 0 ? name : name.substring(1, end);
    }
    int colon = name.indexOf(':');
    name = colon < 0 ? name : name.substring(0, colon);
    return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
  }
}
