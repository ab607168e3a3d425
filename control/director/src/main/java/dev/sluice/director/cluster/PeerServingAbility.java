package dev.sluice.director.cluster;

import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerReport;
import java.net.InetAddress;
import java.util.Collection;
import java.util.Collections;
import org.jspecify.annotations.Nullable;

/**
 * Whether a peer, another director of the cluster, can serve a set of VIPs. The value is derived
 * from the state that the peer always publishes (its summary), so it needs no request for the
 * peer's full list of services and servers.
 */
public enum PeerServingAbility {
  /** The peer is disconnected, or runs a version that does not report this. */
  UNKNOWN,
  ABLE,
  /**
   * The peer forwards the addresses, but one of their services lacks its quorum of healthy servers
   * there, so {@code track_quorum} keeps the peer from preempting.
   */
  LACKS_QUORUM,
  CANNOT_FORWARD;

  /**
   * Returns the peer's ability for the worst of these addresses.
   *
   * @param peer the peer's summary, or null if none is available
   */
  public static PeerServingAbility of(
      @Nullable DirectorSummary peer, Collection<InetAddress> addresses) {
    if (peer == null || peer.health() == null) {
      return UNKNOWN;
    }
    if (!Collections.disjoint(peer.health().unforwarded(), addresses)) {
      return CANNOT_FORWARD;
    }
    PeerReport.Quorums quorums = peer.report() == null ? null : peer.report().quorums();
    return quorums == null || Collections.disjoint(quorums.ineligibleAddresses(), addresses)
        ? ABLE
        : LACKS_QUORUM;
  }

  /**
   * Returns whether the peer is ineligible: it does not preempt, and after a master's failure it
   * takes over as late as a backup with the lowest priority.
   */
  public boolean isIneligible() {
    return this == LACKS_QUORUM || this == CANNOT_FORWARD;
  }

  /** Returns whether the peer is known to forward all services of the addresses. */
  public boolean canForward() {
    return this == ABLE || this == LACKS_QUORUM;
  }
}
