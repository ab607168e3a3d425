package dev.sluice.director.election;

import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.Seniority;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.util.List;

/**
 * Derives this director's {@link Seniority} from what it has heard of its peers since its start.
 *
 * <p>When a slow switch port begins to forward, connection sync may connect before the first advert
 * arrives. A peer therefore counts only once it no longer competes with this director as master.
 */
final class SeniorityTracker {
  private boolean hasPeers;
  private boolean followedMaster;
  private boolean agreedWithPeer;

  void update(List<Instance> instances, List<Router> routers, List<Peer> peers) {
    hasPeers = !peers.isEmpty();
    if (agreedWithPeer) {
      return;
    }
    followedMaster |=
        instances.stream().anyMatch(i -> i.state() == VrrpState.BACKUP && i.master() != null);
    boolean connected = false;
    for (Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      if (summary != null) {
        if (summary.routers().stream().anyMatch(remote -> competes(remote, routers))) {
          return;
        }
        connected = true;
      }
    }
    agreedWithPeer = connected;
  }

  private static boolean competes(Router remote, List<Router> routers) {
    return remote.state() == DirectorSummary.State.MASTER
        && routers.stream()
            .anyMatch(local ->
                local.state() == DirectorSummary.State.MASTER && local.isSameVirtualRouter(remote));
  }

  Seniority seniority() {
    if (agreedWithPeer) {
      return Seniority.ESTABLISHED;
    }
    return hasPeers && !followedMaster ? Seniority.NEWCOMER : Seniority.NONE;
  }
}
