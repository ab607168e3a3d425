package dev.sluice.config.model.service;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * {@code real_server dns|srv|file NAME}: servers that are looked up while the daemon runs.
 *
 * @param template how each of them is configured; its address stands for theirs
 * @param fixedPort the port of the template applies, whatever ports the source names
 */
public record ServerSource(Origin origin, RealServer template, boolean fixedPort) {
  /** What names the servers. */
  public enum Kind {
    /** A or AAAA records. */
    DNS,
    /** SRV records (RFC 2782). */
    SRV,
    /** The lines of a file. */
    FILE
  }

  /**
   * Where they are looked up; services with the same one share its answers.
   *
   * @param name in DNS, or a file's
   * @param ipv6 which addresses count: those of the service's family
   * @param nameserver null: those of resolv.conf
   * @param interval between two looks
   */
  public record Origin(
      Kind kind,
      String name,
      boolean ipv6,
      @Nullable InetAddress nameserver,
      int nameserverPort,
      Duration interval) {
    /** All that decides on the answer: {@code dns web.example.com inet6 at 192.0.2.53:53}. */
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
