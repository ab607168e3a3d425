package dev.sluice.director.election;

import dev.sluice.director.cluster.Peers;
import dev.sluice.director.cluster.Routers;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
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
 * Has a master announce its addresses again when a peer is back. If the master was cut off when it
 * took over, nobody heard its gratuitous ARPs. Routers then go on sending clients to the backup,
 * which forwards them, so their ARP entries never expire; but NAT's answers come to the master. The
 * same happens when a second master leaves whose adverts were lost.
 */
public final class ReturningPeers {
  private final Peers peers;
  private final Instances instances;
  private final Outbox out;
  private Map<InetAddress, List<Router>> heard = new HashMap<>();
  private long announceAt = Moment.NEVER;

  /** Connects the parts. */
  public ReturningPeers(Peers peers, Instances instances, Outbox out) {
    this.peers = peers;
    this.instances = instances;
    this.out = out;
  }

  /** Looks for peers that have begun to tell of themselves, or are no longer MASTER. */
  public void reconcile(Moment now) {
    Map<InetAddress, List<Router>> before = heard;
    heard = new HashMap<>();
    for (Peer peer : peers.ofElection()) {
      if (peer.summary() != null) {
        heard.put(peer.address(), peer.summary().routers());
      }
    }
    if (heard.equals(before) && now.nanos() < announceAt) {
      return;
    }
    if (!before.keySet().containsAll(heard.keySet())) {
      announceAt = Math.min(announceAt, now.nanos() + rivalNanos());
    }
    boolean returned = now.nanos() >= announceAt;
    if (returned) {
      announceAt = Moment.NEVER;
    }
    // A peer that has fallen silent may still be MASTER.
    before.keySet().retainAll(heard.keySet());
    List<Router> former = masters(before);
    // Of two masters, VRRP has the winner announce the addresses.
    List<Router> rivals = masters(heard);
    List<String> names =
        instances.all().stream()
            .filter(instance -> instance.state() == VrrpState.MASTER && !instance.offering())
            .filter(instance -> returned || former.stream().anyMatch(Routers.of(instance)::isSame))
            .filter(instance -> rivals.stream().noneMatch(Routers.of(instance)::isSame))
            .map(VrrpStatus.Instance::name)
            .toList();
    if (!names.isEmpty()) {
      out.add(new Effect.SendGratuitousArp(names));
    }
  }

  /**
   * A peer that is still silent may be a second master, whose connections we would draw here and
   * reset. Its next advert settles that.
   */
  private long rivalNanos() {
    return heard.size() == peers.ofElection().size()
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
