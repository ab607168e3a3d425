package dev.sluice.director.handover;

import dev.sluice.director.cluster.PeerServingAbility;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.port.ClockReading;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks when each peer's initial copy of its connection table (the sync snapshot) last made
 * progress.
 *
 * <p>A large table can take longer to copy than {@code sync_wait}. {@link PreemptionGuard} uses
 * this class to restart that timeout with each page that arrives, so that a takeover waits for as
 * long as the copy advances. It runs on the core thread.
 */
final class InitialSyncProgressTracker {
  private final PeerTracker peers;
  private final Map<InetAddress, Long> receivedConnections = new HashMap<>();
  private final Map<InetAddress, Progress> lastProgress = new HashMap<>();

  /** The time at which a page arrived, and the sender's summary at that time. */
  private record Progress(long nanos, DirectorSummary sender) {}

  InitialSyncProgressTracker(PeerTracker peers) {
    this.peers = peers;
  }

  /** Records which snapshots have grown since the previous call. */
  void update(ClockReading now) {
    for (Peer peer : peers.all()) {
      long count = peer.inbound().connections();
      Long previousCount = receivedConnections.put(peer.address(), count);
      if (peer.inbound().stage() == Stage.SNAPSHOT
          && peer.summary() != null
          && count > (previousCount == null ? 0 : previousCount)) {
        lastProgress.put(peer.address(), new Progress(now.nanos(), peer.summary()));
      }
    }
  }

  /**
   * Returns whether the snapshot of the peer from which this director wants to take clients has
   * advanced within {@code sync_wait}. Returns false if that peer is not worth waiting for: a
   * failed tracker has reduced its priority, it cannot forward the addresses, or it lacks a tracked
   * quorum.
   *
   * @param claim the pending takeover
   */
  boolean hasAdvancedRecently(AutomaticTakeover claim, ClockReading now) {
    Progress progress = lastProgress.get(claim.peer());
    return progress != null
        && now.nanos() - progress.nanos < peers.syncWait().toNanos()
        && claim.rule() != VipMovePolicy.PREEMPT_DEGRADED
        && !PeerServingAbility.of(progress.sender, claim.addresses()).isIneligible();
  }
}
