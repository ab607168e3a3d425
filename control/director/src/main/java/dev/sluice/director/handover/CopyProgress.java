package dev.sluice.director.handover;

import dev.sluice.director.cluster.Ability;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.port.Moment;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;

/** Watches the copies of the peers' connections: {@code sync_wait} begins again with each page. */
final class CopyProgress {
  private final Peers peers;
  private final Map<InetAddress, Long> received = new HashMap<>();
  private final Map<InetAddress, Progress> last = new HashMap<>();

  private record Progress(long nanos, DirectorSummary sender) {}

  CopyProgress(Peers peers) {
    this.peers = peers;
  }

  void update(Moment now) {
    for (Peer peer : peers.all()) {
      long count = peer.taking().connections();
      Long before = received.put(peer.address(), count);
      if (peer.taking().stage() == Stage.SNAPSHOT
          && peer.summary() != null
          && count > (before == null ? 0 : before)) {
        last.put(peer.address(), new Progress(now.nanos(), peer.summary()));
      }
    }
  }

  /** Whether the claim's peer serves, and its copy has advanced within {@code sync_wait}. */
  boolean isRecent(Claim claim, Moment now) {
    Progress progress = last.get(claim.peer());
    return progress != null
        && now.nanos() - progress.nanos < peers.syncWait().toNanos()
        && claim.rule() != MoveRule.RELIEVE
        && !Ability.of(progress.sender, claim.addresses()).isBarred();
  }
}
