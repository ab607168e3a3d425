package dev.sluice.director.cluster;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceSourceMerger;
import dev.sluice.director.override.OverrideValueCodec;
import dev.sluice.director.override.ServerSelection;
import dev.sluice.director.plan.ServiceIds;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds out whether a peer is known to forward the clients that runtime overrides concern. An
 * override that such a peer lacks has not happened for these clients, whereas a backup can catch up
 * later.
 *
 * @param instances supplies the local VRRP instances, which know their master even without a sync
 *     link
 */
public record ForwardingPeerFinder(
    ServiceSourceMerger sources,
    VipOwnershipTable addresses,
    PeerTracker peers,
    Supplier<List<Instance>> instances) {

  /** Returns whether the peer is master of a VIP that the items concern, or announces one. */
  boolean forwards(Peer peer, List<Item> items) {
    Set<InetAddress> vips = vipsOf(items);
    DirectorSummary summary = peer.summary();
    if (summary != null && !Collections.disjoint(summary.announced(), vips)) {
      return true;
    }
    return peers.electionPeers().contains(peer)
        && instances.get().stream()
            .filter(instance ->
                Stream.concat(instance.addresses().stream(), instance.excluded().stream())
                    .anyMatch(vips::contains))
            .anyMatch(instance -> isMaster(peer, instance) || sendsAdverts(peer, instance));
  }

  private static boolean isMaster(Peer peer, Instance instance) {
    DirectorSummary.Router local = VrrpInstanceSummarizer.of(instance);
    return peer.summary() != null
        && peer.summary().routers().stream()
            .anyMatch(
                r -> r.state() == DirectorSummary.State.MASTER && r.isSameVirtualRouter(local));
  }

  /**
   * Returns whether a peer without a summary is the master that the instance follows. Adverts may
   * come from another address than the link, so a master that is no other peer counts as this one.
   */
  private boolean sendsAdverts(Peer peer, Instance instance) {
    return peer.summary() == null
        && instance.state() == VrrpState.BACKUP
        && instance.master() != null
        && peers.electionPeers().stream()
            .filter(other -> !other.address().equals(peer.address()))
            .noneMatch(
                other -> other.address().equals(instance.master()) || isMaster(other, instance));
  }

  private Set<InetAddress> vipsOf(List<Item> items) {
    Set<VirtualServer.Key> services = new HashSet<>();
    Set<String> servers = new HashSet<>();
    for (Item item : items) {
      if (!item.isForAllServices()) {
        services.add(ServiceIds.service(item.service()));
      } else if (item.aspect() == Aspect.BLOCK) {
        return addresses.serviceAddresses();
      } else if (item.aspect() == Aspect.COMPACT_DRAIN) {
        ServerSelection.of(sources.plan().pools(), null, OverrideValueCodec.serverArgument(item))
            .forEach(id -> services.add(id.service()));
      } else {
        servers.add(item.real());
      }
    }
    Set<InetAddress> vips = new HashSet<>();
    services.forEach(service -> vips.addAll(addresses.addressesOf(service)));
    // Only the plan without overrides still has what the command has removed.
    for (ServicePlan plan : List.of(sources.plan(), sources.withoutOverrides())) {
      plan.pools().values().stream()
          .filter(pool -> services.contains(pool.key()) || hasAny(pool, servers))
          .flatMap(pool -> plan.members(pool.key()).stream())
          .forEach(service -> vips.addAll(addresses.addressesOf(service)));
    }
    return vips;
  }

  private static boolean hasAny(VirtualServer pool, Set<String> servers) {
    return !servers.isEmpty()
        && pool.realServers().stream()
            .anyMatch(real -> servers.contains(Addresses.endpoint(real.address(), real.port())));
  }
}
