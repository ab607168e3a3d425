package dev.sluice.lvs.connection;

import java.net.InetAddress;
import java.util.List;

/**
 * What a plane does by itself for connection sync, also while its daemon is dead
 * (docs/development/records.md).
 *
 * @param synced whether connection sync runs, so that unknown connections wait before their reset
 * @param recipients the directors that get a record of each new TCP connection
 * @param cookieKeys for SYN cookies that all directors accept; the first one signs
 */
public record Recording(boolean synced, List<Recipient> recipients, List<CookieKey> cookieKeys) {
  /** Without connection sync. */
  public static final Recording OFF = new Recording(false, List.of(), List.of());

  public Recording {
    recipients = List.copyOf(recipients);
    cookieKeys = List.copyOf(cookieKeys);
  }

  /**
   * A director that has asked for records.
   *
   * @param source our address for it
   * @param port UDP, at both ends
   * @param channel by which it recognizes us
   * @param clockNanos added to {@link System#nanoTime}, it gives the channel's clock
   */
  public record Recipient(
      InetAddress address,
      InetAddress source,
      int port,
      long channel,
      long clockNanos,
      Secret key) {}

  /**
   * A key for SYN cookies.
   *
   * @param number of the cluster's key from which it is derived
   */
  public record CookieKey(int number, Secret key) {}
}
