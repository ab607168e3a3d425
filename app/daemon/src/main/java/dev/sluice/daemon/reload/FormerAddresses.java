package dev.sluice.daemon.reload;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A director whose address changes listens at the old one until its own trial, and then at the new
 * one. So in the trial of {@code apply --all} the others send their adverts to both.
 */
final class FormerAddresses {
  private FormerAddresses() {}

  /** The configuration that runs in the trial of {@code next}. */
  static Configuration kept(Configuration running, Configuration next) {
    Cluster before = running.cluster();
    Cluster after = next.cluster();
    if (before == null || after == null) {
      return next;
    }
    Map<InetAddress, InetAddress> former = new HashMap<>();
    for (Cluster.Director was : before.directors()) {
      if (after.directors().stream().noneMatch(is -> is.address().equals(was.address()))) {
        after.directors().stream()
            .filter(is -> is.name().equals(was.name()))
            .filter(is -> is.address().getClass() == was.address().getClass())
            .forEach(is -> former.put(is.address(), was.address()));
      }
    }
    return former.isEmpty()
        ? next
        : next.with(next.vrrpInstances().stream().map(i -> withFormer(i, former)).toList());
  }

  private static VrrpInstance withFormer(VrrpInstance i, Map<InetAddress, InetAddress> former) {
    List<UnicastPeer> peers = new ArrayList<>(i.transport().unicastPeers());
    for (UnicastPeer peer : i.transport().unicastPeers()) {
      InetAddress old = former.get(peer.address());
      if (old != null && peers.stream().noneMatch(other -> other.address().equals(old))) {
        peers.add(new UnicastPeer(old, peer.minTtl(), peer.maxTtl()));
      }
    }
    return i.withPeers(peers);
  }
}
