package dev.sluice.director.election;

import dev.sluice.sync.DirectorSummary;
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
 * The master that each backup follows: which peer it is, and whether a tracker has lowered it. Both
 * are remembered while the same router advertises, as sync may break.
 */
public final class Masters {
  private Map<String, Master> byInstance = Map.of();
  private List<Instance> instances = List.of();
  private List<List<Router>> reported = List.of();

  /** {@code peer}: null if no peer that reports its services has sent the adverts. */
  private record Master(
      InetAddress source, @Nullable InetAddress peer, Router router, boolean lowered) {}

  public Masters() {}

  /** Whether a tracker has lowered a router, other than one that fails at its rival, too. */
  public static boolean isLowered(Router router, List<Router> rivals) {
    int loss = router.fullPriority() - router.priority();
    return loss > 0
        && rivals.stream()
            .filter(router::isSame)
            .noneMatch(rival -> rival.fullPriority() - rival.priority() == loss);
  }

  /** The same of the master of one of our instances. */
  public boolean isLowered(Instance instance) {
    Master master = byInstance.get(instance.name());
    return master != null && master.lowered;
  }

  /** The master of one of our instances, with the priority of its adverts; null: none is heard. */
  public @Nullable Router routerOf(Instance instance) {
    Master master = byInstance.get(instance.name());
    return master == null ? null : master.router;
  }

  /** The peer that is the master of one of our instances; null: none is known. */
  public @Nullable InetAddress peerOf(Instance instance) {
    Master master = byInstance.get(instance.name());
    return master == null ? null : master.peer;
  }

  /** {@code ours}: the same instances as routers. */
  void update(List<Instance> all, List<Router> ours, List<Peer> peers) {
    List<List<Router>> routers = peers.stream().map(Masters::routers).toList();
    if (instances.equals(all) && reported.equals(routers)) {
      return;
    }
    instances = all;
    reported = routers;
    Map<String, Master> next = new HashMap<>();
    for (int i = 0; i < all.size(); i++) {
      Instance instance = all.get(i);
      if (instance.state() == VrrpState.BACKUP && instance.master() != null) {
        next.put(instance.name(), follow(instance, instance.master(), ours.get(i), peers));
      }
    }
    byInstance = next;
  }

  private Master follow(Instance instance, InetAddress source, Router ours, List<Peer> peers) {
    Master last = byInstance.get(instance.name());
    boolean known = last != null && last.source.equals(source);
    InetAddress sender = last != null && known ? last.peer : null;
    // Unless the master reports its full priority, any drop counts as a tracker's.
    int highest = last != null && known ? last.router.fullPriority() : 0;
    int full = Math.max(instance.masterPriority(), highest);
    for (Peer peer : peers) {
      for (Router theirs : routers(peer)) {
        if (theirs.state() == State.MASTER
            && ours.isSame(theirs)
            && (!source.equals(sender) || source.equals(peer.address()))) {
          sender = peer.address();
          full = theirs.fullPriority() == 0 ? full : theirs.fullPriority();
        }
      }
    }
    var master =
        new Router(ours.id(), State.MASTER, instance.masterPriority(), ours.addresses(), full);
    return new Master(source, sender, master, isLowered(master, List.of(ours)));
  }

  private static List<Router> routers(Peer peer) {
    DirectorSummary its = peer.summary();
    return its == null || its.health() == null ? List.of() : its.routers();
  }
}
