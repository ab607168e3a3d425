package dev.sluice.director.cluster;

import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerReport;
import java.net.InetAddress;
import java.util.Collection;
import java.util.Collections;
import org.jspecify.annotations.Nullable;

/** Whether a peer can serve some addresses, by the part of its summary that it always sends. */
public enum Ability {
  /** It is away, or of a version that does not say. */
  UNKNOWN,
  ABLE,
  /** It forwards them, but {@code track_quorum} keeps it from preempting. */
  LACKS_QUORUM,
  CANNOT_FORWARD;

  /** The worst of these addresses decides. */
  public static Ability of(@Nullable DirectorSummary peer, Collection<InetAddress> addresses) {
    if (peer == null || peer.health() == null) {
      return UNKNOWN;
    }
    if (!Collections.disjoint(peer.health().unforwarded(), addresses)) {
      return CANNOT_FORWARD;
    }
    PeerReport.Quorums quorums = peer.report() == null ? null : peer.report().quorums();
    return quorums == null || Collections.disjoint(quorums.barred(), addresses)
        ? ABLE
        : LACKS_QUORUM;
  }

  /** Whether it does not preempt, and takes over as late as with the lowest priority. */
  public boolean isBarred() {
    return this == LACKS_QUORUM || this == CANNOT_FORWARD;
  }

  /** Whether it is known to forward all their services. */
  public boolean forwards() {
    return this == ABLE || this == LACKS_QUORUM;
  }
}
