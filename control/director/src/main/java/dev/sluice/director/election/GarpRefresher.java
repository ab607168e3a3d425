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
 * Makes a VRRP master repeat its gratuitous ARP (GARP) when a peer director reconnects, or when a
 * peer stops being a second master.
 *
 * <p>If this director was cut off from the network when it became master, nobody received its
 * GARPs. The gateways on the segment then keep sending the clients' packets to the backup. A backup
 * forwards such packets, so the gateways see no failure and keep their stale ARP entries. With NAT,
 * however, the servers' replies arrive at the master, which can translate them only if it knows the
 * connection. The same happens when a second master, whose adverts were lost, leaves. A new GARP
 * corrects the ARP entries.
 *
 * <p>Each connected peer publishes a <em>summary</em> of its state, in which a {@link Router} is
 * one of its VRRP instances. {@link #reconcile} compares these instances with those of its previous
 * call. The director calls it on the core thread.
 */
public final class GarpRefresher {
  private final PeerTracker peers;
  private final VrrpController instances;
  private final EffectOutbox out;
  private Map<InetAddress, List<Router>> routersByPeer = new HashMap<>();

  /**
   * When the GARPs for a reconnected peer are due, or {@link ClockReading#NEVER} if none are
   * pending.
   */
  private long sendAtNanos = ClockReading.NEVER;

  public GarpRefresher(PeerTracker peers, VrrpController instances, EffectOutbox out) {
    this.peers = peers;
    this.instances = instances;
    this.out = out;
  }

  /**
   * Detects peers that have reconnected or are no longer MASTER, and requests GARPs for the
   * affected local masters. A peer has reconnected if it has a summary now and had none before.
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
   * otherwise zero. That peer may be a second master. A GARP would draw its clients here, where
   * their connections are unknown and would be reset. If the peer is a master, its advert arrives
   * within the interval, and VRRP decides which of the two stays.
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
