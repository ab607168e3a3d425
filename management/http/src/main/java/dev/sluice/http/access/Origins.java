package dev.sluice.http.access;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.Collection;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Keeps other web pages out. A page that a browser shows may send requests to this machine: with an
 * {@code Origin} of its own, or under its own host name, once that leads here ("DNS rebinding").
 */
public final class Origins {
  private static final int MISDIRECTED = 421;

  private Origins() {}

  /**
   * Why a request gets nothing; null: no other page sent it.
   *
   * @param host the header; null: only old clients leave it out, and no browser
   * @param origin the header; null: none
   * @param scheme {@code http} or {@code https}
   * @param here the address that the client connected to
   * @param names that this machine may be called by; {@code *.example.com} is any one below
   */
  public static @Nullable Refusal refusal(
      @Nullable String host,
      @Nullable String origin,
      String scheme,
      InetAddress here,
      Collection<String> names) {
    if (host != null && !isOurs(name(host), here, names)) {
      return new Refusal(
          MISDIRECTED,
          "this director is not known as '"
              + name(host)
              + "': use the host "
              + Addresses.text(here)
              + ", or write 'name "
              + name(host)
              + "' into the block api");
    }
    if (origin != null && !origin.equalsIgnoreCase(scheme + "://" + host)) {
      return new Refusal(403, "requests from pages of " + origin + " are refused");
    }
    return null;
  }

  private static boolean isOurs(String name, InetAddress here, Collection<String> names) {
    if (name.equals(Addresses.text(here)) || isLiteral(name, here)) {
      return true;
    }
    if (here.isLoopbackAddress() && name.equals("localhost")) {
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

  /** Whether it is another way to write the address. */
  private static boolean isLiteral(String name, InetAddress here) {
    if (name.indexOf(':') < 0) {
      return false;
    }
    try {
      return InetAddress.ofLiteral(name).equals(here);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** The header without its port, brackets and final dot. */
  private static String name(String host) {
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
