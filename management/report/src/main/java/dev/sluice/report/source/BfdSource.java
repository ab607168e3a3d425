package dev.sluice.report.source;

import dev.sluice.bfd.BfdSnapshot;
import java.util.Map;

/** The BFD sessions for reports; from any thread. */
public interface BfdSource {
  /** The UDP port of single-hop sessions (RFC 5881). */
  int PORT = 3784;

  /** That of multihop sessions (RFC 5883). */
  int MULTIHOP_PORT = 4784;

  /** The present state of all sessions. */
  BfdSnapshot snapshot();

  /**
   * Instances whose {@code fast_failover} cannot work, as another program has the port, and why.
   */
  Map<String, String> withoutFailover(BfdSnapshot states);

  /** The UDP port that a session receives at. */
  static int port(BfdSnapshot.Session session) {
    return session.settings().ends().multihop() ? MULTIHOP_PORT : PORT;
  }
}
