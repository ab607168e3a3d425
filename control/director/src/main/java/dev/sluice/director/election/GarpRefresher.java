package dev.sluice.director.election;

import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.cluster.VrrpInstanceSummarizer;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Makes a VRRP master repeat its gratuitous ARP (GARP) when a peer reconnects, or when a peer stops
 * being a second master.
 *
 * <p>If this director was cut off from the network when it became master, nobody received its
 * GARPs. Routers then keep sending clients to the backup. The backup forwards them, so the routers'
 * ARP entries never expire, but with NAT the servers' replies arrive at the master. The same
 * happens when a second master, whose adverts were lost, leaves. A new GARP corrects the ARP
 * entries.
 *
 * <p>The director calls {@link #reconcile} on the core thread.
 */
public final class GarpRefresher {
  private final PeerTracker peers;
  private final VrrpController instances;
  private final EffectOutbox out;
  private Map<InetAddress, List<Router>> routersByPeer = new HashMap<>();
  private long sendAtNanos = ClockReading.NEVER;

  public GarpRefresher(PeerTracker peers, VrrpController instances, EffectOutbox out) {
    this.peers = peers;
    this.instances = instances;
    this.out = out;
  }

  /**
   * Detects peers whose summary has reappeared or that are no longer MASTER, and requests GARPs for
   * the affected instances.
   */
  public void reconcile(ClockReading now) {
    Map<InetAddress, List<Router>> before = routersByPeer;
    routersByPeer = new HashMap<>();
    for (Peer peer : peers.electionPeers()) {
      if (peer.summary() != null) {
        routersByPeer.put(peer.address(), peer.summary().routers());
      }
    }
    if (routersByPeer.equals(before) && now.nanos() < sendAtNanos) {
      return;
    }
    if (!before.keySet().containsAll(routersByPeer.keySet())) {
      sendAtNanos = Math.min(sendAtNanos, now.nanos() + garpDelayNanos());
    }
    boolean peerReturned = now.nanos() >= sendAtNanos;
    if (peerReturned) {
      sendAtNanos = ClockReading.NEVER;
    }
    // Ignore peers that have disconnected, because they may still be MASTER.
    before.keySet().retainAll(routersByPeer.keySet());
    List<Router> formerMasters = masters(before);
    // Skip instances that still have a second master. VRRP itself makes the winner send GARPs.
    List<Router> otherMasters = masters(routersByPeer);
    List<String> names =
        instances.all().stream()
            .filter(instance -> instance.state() == VrrpState.MASTER && !instance.resigning())
            .filter(instance ->
                peerReturned
                    || formerMasters.stream()
                        .anyMatch(VrrpInstanceSummarizer.of(instance)::isSameVirtualRouter))
            .filter(instance ->
                otherMasters.stream()
                    .noneMatch(VrrpInstanceSummarizer.of(instance)::isSameVirtualRouter))
            .map(VrrpStatus.Instance::name)
            .toList();
    if (!names.isEmpty()) {
      out.add(new DirectorEffect.SendGratuitousArp(names));
    }
  }

  /**
   * Returns how long to delay the GARP: one advert interval if some peer is still disconnected, and
   * otherwise zero. That peer may be a second master, whose connections a GARP would draw here to
   * be reset. Its next advert resolves the question.
   */
  private long garpDelayNanos() {
    return routersByPeer.size() == peers.electionPeers().size()
        ? 0
        : instances.all().stream().mapToLong(i -> i.advertInterval().toNanos()).max().orElse(0);
  }

  private static List<Router> masters(Map<InetAddress, List<Router>> byPeer) {
    return byPeer.values().stream()
        .flatMap(List::stream)
        .filter(router -> router.state() == DirectorSummary.State.MASTER)
        .toList();
  }
}
