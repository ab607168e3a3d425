package dev.sluice.director.election;

import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Impairment;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the master that each local VRRP instance in the BACKUP state follows: which peer director
 * it is, and whether it is <em>degraded</em>. A master is degraded if a failed tracker, such as a
 * script, has reduced its priority below its <em>full priority</em>, the value that it has while
 * all trackers succeed.
 *
 * <p>Adverts give only a source address and a priority, so this class matches them with the
 * instances ({@link Router}s) that the peers report over connection sync. Connection sync may
 * break, so the peer and its full priority are remembered for as long as the adverts come from the
 * same source. {@link VrrpController} updates this tracker on the core thread.
 */
public final class MasterTracker {
  private Map<String, Master> byInstance = Map.of();
  private List<Instance> instances = List.of();
  private List<List<Router>> peerRouters = List.of();

  /**
   * The master of one instance.
   *
   * @param source the source address of its adverts
   * @param peer the master's address in connection sync, or null if no peer that reports its health
   *     is known to send the adverts
   */
  private record Master(
      InetAddress source, @Nullable InetAddress peer, Router router, boolean degraded) {}

  public MasterTracker() {}

  /**
   * Returns whether a tracker has reduced a router's priority. It returns false if the same
   * instance on another director has lost the same amount, because the same tracker then presumably
   * fails on both.
   */
  public static boolean isDegraded(Router router, List<Router> otherRouters) {
    int priorityLoss = router.fullPriority() - router.priority();
    return priorityLoss > 0
        && otherRouters.stream()
            .filter(router::isSameVirtualRouter)
            .noneMatch(other -> other.fullPriority() - other.priority() == priorityLoss);
  }

  /** Returns whether the master of a local instance is degraded. */
  public boolean isDegraded(Instance instance) {
    Master master = byInstance.get(instance.name());
    return master != null && master.degraded;
  }

  /**
   * Returns the master of a local instance with the priority of its adverts, or null if no master
   * is known.
   */
  public @Nullable Router routerOf(Instance instance) {
    Master master = byInstance.get(instance.name());
    return master == null ? null : master.router;
  }

  /**
   * Returns the address of the peer that is the master of a local instance, or null if that is not
   * known.
   */
  public @Nullable InetAddress peerOf(Instance instance) {
    Master master = byInstance.get(instance.name());
    return master == null ? null : master.peer;
  }

  /**
   * Identifies the masters again, if the instances or the peers' instances have changed.
   *
   * @param localRouters the published form of {@code all}, in the same order
   */
  void update(List<Instance> all, List<Router> localRouters, List<Peer> peers) {
    List<List<Router>> routers = peers.stream().map(MasterTracker::routers).toList();
    if (instances.equals(all) && peerRouters.equals(routers)) {
      return;
    }
    instances = all;
    peerRouters = routers;
    Map<String, Master> next = new HashMap<>();
    for (int i = 0; i < all.size(); i++) {
      Instance instance = all.get(i);
      if (instance.state() == VrrpState.BACKUP && instance.master() != null) {
        next.put(
            instance.name(),
            identifyMaster(instance, instance.master(), localRouters.get(i), peers));
      }
    }
    byInstance = next;
  }

  private Master identifyMaster(
      Instance instance, InetAddress source, Router localRouter, List<Peer> peers) {
    Master previous = byInstance.get(instance.name());
    boolean sameSource = previous != null && previous.source.equals(source);
    InetAddress masterPeer = previous != null && sameSource ? previous.peer : null;
    // Unless the master reports its full priority (0 means that it does not), use the highest
    // priority seen in its adverts. Any later drop then counts as the effect of a tracker.
    int highest = previous != null && sameSource ? previous.router.fullPriority() : 0;
    int fullPriority = Math.max(instance.masterPriority(), highest);
    Impairment impairment = Impairment.NONE;
    for (Peer peer : peers) {
      for (Router peerRouter : routers(peer)) {
        if (peerRouter.state() == State.MASTER
            && localRouter.isSameVirtualRouter(peerRouter)
            && (!source.equals(masterPeer) || source.equals(peer.address()))) {
          masterPeer = peer.address();
          impairment = peerRouter.impairment();
          fullPriority = peerRouter.fullPriority() == 0 ? fullPriority : peerRouter.fullPriority();
        }
      }
    }
    var master =
        new Router(
            localRouter.id(),
            State.MASTER,
            instance.masterPriority(),
            localRouter.addresses(),
            fullPriority,
            impairment);
    return new Master(source, masterPeer, master, isDegraded(master, List.of(localRouter)));
  }

  private static List<Router> routers(Peer peer) {
    DirectorSummary summary = peer.summary();
    return summary == null || summary.health() == null ? List.of() : summary.routers();
  }
}
