package dev.sluice.report.source;

import dev.sluice.bfd.BfdSnapshot;
import java.util.Map;

/**
 * Gives reports read access to the BFD sessions. The daemon's {@code BfdService} implements it, and
 * any thread may call it.
 */
public interface BfdStateSource {
  /** The UDP port of single-hop sessions (RFC 5881). */
  int PORT = 3784;

  /** The UDP port of multihop sessions (RFC 5883). */
  int MULTIHOP_PORT = 4784;

  /** The present state of all sessions. */
  BfdSnapshot snapshot();

  /**
   * Returns the VRRP instances whose {@code fast_failover} cannot work because another program has
   * the BFD port, each with the reason.
   */
  Map<String, String> withoutFailover(BfdSnapshot states);

  /** Returns the UDP port on which a session receives packets. */
  static int port(BfdSnapshot.Session session) {
    return session.settings().ends().multihop() ? MULTIHOP_PORT : PORT;
  }
}
