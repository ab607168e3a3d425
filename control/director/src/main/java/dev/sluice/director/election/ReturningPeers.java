package dev.sluice.director.election;

import dev.sluice.director.cluster.Peers;
import dev.sluice.director.cluster.Routers;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Outbox;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Has a master announce its addresses again when a peer is back. If the master was cut off when it
 * took over, nobody heard its gratuitous ARPs. Routers then go on sending clients to the backup,
 * which forwards them, so their ARP entries never expire; but NAT's answers come to the master.
 */
public final class ReturningPeers {
  private final Peers peers;
  private final Instances instances;
  private final Outbox out;
  private Set<InetAddress> heard = Set.of();

  /** Connects the parts. */
  public ReturningPeers(Peers peers, Instances instances, Outbox out) {
    this.peers = peers;
    this.instances = instances;
    this.out = out;
  }

  /** Looks for peers that have begun to tell of themselves. */
  public void reconcile() {
    Set<InetAddress> before = heard;
    heard = new HashSet<>();
    for (Peer peer : peers.all()) {
      if (peer.summary() != null) {
        heard.add(peer.address());
      }
    }
    if (before.containsAll(heard)) {
      return;
    }
    // Of two masters, VRRP has the winner announce the addresses.
    List<DirectorSummary.Router> rivals =
        peers.all().stream()
            .flatMap(peer -> Stream.ofNullable(peer.summary()))
            .flatMap(summary -> summary.routers().stream())
            .filter(router -> router.state() == DirectorSummary.State.MASTER)
            .toList();
    List<String> names =
        instances.all().stream()
            .filter(instance -> instance.state() == VrrpState.MASTER && !instance.offering())
            .filter(instance -> rivals.stream().noneMatch(Routers.of(instance)::isSame))
            .map(VrrpStatus.Instance::name)
            .toList();
    if (!names.isEmpty()) {
      out.add(new Effect.SendGratuitousArp(names));
    }
  }
}
