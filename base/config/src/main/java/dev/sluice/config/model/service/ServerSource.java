package dev.sluice.config.model.service;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A {@code real_server dns|srv|file NAME} block: a source from which real servers are discovered
 * while the daemon runs.
 *
 * @param template the settings for each discovered server; its address is a placeholder
 * @param fixedPort whether the template's port overrides the ports that the source supplies
 */
public record ServerSource(Origin origin, RealServer template, boolean fixedPort) {
  /** The kind of data in which the servers are listed. */
  public enum Kind {
    /** A or AAAA records. */
    DNS,
    /** SRV records (RFC 2782). */
    SRV,
    /** The lines of a file. */
    FILE
  }

  /**
   * Where servers are looked up. Services with equal origins share the results.
   *
   * @param name the DNS name or the path of the file
   * @param ipv6 whether IPv6 addresses are used instead of IPv4 ones, which follows the service's
   *     address family
   * @param nameserver the DNS server, or null for those in resolv.conf
   * @param interval the time between two lookups
   */
  public record Origin(
      Kind kind,
      String name,
      boolean ipv6,
      @Nullable InetAddress nameserver,
      int nameserverPort,
      Duration interval) {
    /**
     * Returns a label with every setting that affects the result, such as {@code dns
     * web.example.com inet6 at 192.0.2.53:53}.
     */
    public String label() {
      return kind.name().toLowerCase(Locale.ROOT)
          + " "
          + name
          + (ipv6 ? " inet6" : "")
          + (nameserver == null ? "" : " at " + Addresses.endpoint(nameserver, nameserverPort));
    }
  }

  @Override
  public String toString() {
    return origin.label();
  }
}
