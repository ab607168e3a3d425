package dev.sluice.lvs.connection;

import java.net.InetAddress;
import java.util.List;

/**
 * The settings for the part of connection sync that the data plane performs in the kernel, and that
 * therefore continues while the daemon is dead (docs/development/records.md). The data plane sends
 * the peers a sync record, a signed UDP datagram, for each new TCP connection. It also delays the
 * reset of unknown connections, and issues SYN cookies that all directors accept.
 *
 * <p>The sync driver creates these settings, and the daemon passes them to the data plane.
 *
 * @param syncEnabled whether connection sync runs, in which case the data plane waits before it
 *     resets an unknown connection
 * @param recipients the directors that get a sync record for each new TCP connection
 * @param cookieKeys the keys of the SYN cookies that all directors accept; the first key signs new
 *     cookies
 */
public record PlaneSyncSettings(
    boolean syncEnabled, List<Recipient> recipients, List<CookieKey> cookieKeys) {
  /** The settings when connection sync is off. */
  public static final PlaneSyncSettings OFF = new PlaneSyncSettings(false, List.of(), List.of());

  public PlaneSyncSettings {
    recipients = List.copyOf(recipients);
    cookieKeys = List.copyOf(cookieKeys);
  }

  /**
   * A director that has requested sync records.
   *
   * @param address the recipient's address
   * @param source the local address from which the records are sent
   * @param port the UDP port, which is the same at both ends
   * @param channel the number by which the recipient identifies this sender
   * @param clockOffsetNanos the offset that converts {@link System#nanoTime} to the channel's
   *     clock, which dates the records
   * @param key the key that signs the records
   */
  public record Recipient(
      InetAddress address,
      InetAddress source,
      int port,
      long channel,
      long clockOffsetNanos,
      SipHashKey key) {}

  /**
   * A key for SYN cookies.
   *
   * @param number the number of the cluster key from which this key is derived
   */
  public record CookieKey(int number, SipHashKey key) {}
}
