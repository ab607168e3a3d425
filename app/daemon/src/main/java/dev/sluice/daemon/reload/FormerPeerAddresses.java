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
 * Keeps unicast VRRP working while {@code apply --all} changes a director's address. That command
 * first runs the new file provisionally (on <em>trial</em>) on each director, and the trials do not
 * begin at the same moment. The readdressed director listens at its old address until its own trial
 * begins, and at its new address afterwards. During their trials, the other directors therefore
 * send their adverts to both addresses.
 */
final class FormerPeerAddresses {
  private FormerPeerAddresses() {}

  /**
   * Returns the configuration to run during the trial of {@code next}. It is {@code next} with the
   * old address of each readdressed director as an additional unicast peer.
   */
  static Configuration addTo(Configuration running, Configuration next) {
    Cluster before = running.cluster();
    Cluster after = next.cluster();
    if (before == null || after == null) {
      return next;
    }
    Map<InetAddress, InetAddress> formerByNewAddress = new HashMap<>();
    for (Cluster.Director oldDirector : before.directors()) {
      if (after.directors().stream()
          .noneMatch(newDirector -> newDirector.address().equals(oldDirector.address()))) {
        after.directors().stream()
            .filter(newDirector -> newDirector.name().equals(oldDirector.name()))
            .filter(
                newDirector -> newDirector.address().getClass() == oldDirector.address().getClass())
            .forEach(newDirector ->
                formerByNewAddress.put(newDirector.address(), oldDirector.address()));
      }
    }
    return formerByNewAddress.isEmpty()
        ? next
        : next.with(
            next.vrrpInstances().stream()
                .map(i -> withFormerPeers(i, formerByNewAddress))
                .toList());
  }

  private static VrrpInstance withFormerPeers(
      VrrpInstance instance, Map<InetAddress, InetAddress> formerByNewAddress) {
    List<UnicastPeer> peers = new ArrayList<>(instance.transport().unicastPeers());
    for (UnicastPeer peer : instance.transport().unicastPeers()) {
      InetAddress old = formerByNewAddress.get(peer.address());
      if (old != null && peers.stream().noneMatch(other -> other.address().equals(old))) {
        peers.add(new UnicastPeer(old, peer.minTtl(), peer.maxTtl()));
      }
    }
    return instance.withPeers(peers);
  }
}
