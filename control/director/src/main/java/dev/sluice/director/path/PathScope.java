package dev.sluice.director.path;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.election.QuorumTracker;
import dev.sluice.director.plan.VipOwnerIndex;
import dev.sluice.lvs.symptom.PathProbe;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The VIPs that a failed probe may move, and their networks, as the configuration has them. */
final class PathScope {
  /**
   * The VIPs of one IP version on one interface.
   *
   * @param device empty for announced VIPs, whose clients come by the default route
   * @param untested whether some VIP's adverts use another interface, and so say nothing about this
   *     one
   */
  record Network(String device, List<InetAddress> vips, boolean untested) {
    /** A network may have thousands of VIPs. */
    @Override
    public int hashCode() {
      return vips.getFirst().hashCode();
    }

    /** Returns whether each director asks its own gateway, instead of the same neighbors. */
    boolean isRouted() {
      return device.isEmpty();
    }

    PathProbe probe() {
      return new PathProbe(
          PathProbe.Kind.NEIGHBORS, new VirtualServer.Key(vips.getFirst(), 0, Protocol.TCP));
    }
  }

  private record Link(String device, boolean ipv4) {}

  private @Nullable Cluster cluster;
  private final Map<InetAddress, Network> networkByVip = new HashMap<>();
  private List<Network> networks = List.of();
  private VipOwnerIndex owners = VipOwnerIndex.NONE;

  void configure(Configuration next) {
    cluster = next.connectionSync() == null ? null : next.cluster();
    owners = VipOwnerIndex.of(next.vrrpInstances());
    Map<Link, List<InetAddress>> vips = new LinkedHashMap<>();
    Set<Link> untested = new HashSet<>();
    for (VrrpInstance instance : cluster == null ? List.<VrrpInstance>of() : next.vrrpInstances()) {
      for (VirtualAddress vip : QuorumTracker.trackedAddresses(instance)) {
        Link link = add(vips, instance.interfaceOf(vip), vip.address());
        if (!link.device.equals(Objects.requireNonNullElse(instance.interfaceName(), ""))) {
          untested.add(link);
        }
      }
    }
    if (cluster != null && next.announce() != null) {
      next.announce().addresses().forEach(entry -> add(vips, "", entry.address()));
    }
    networks =
        vips.entrySet().stream()
            .map(e -> new Network(e.getKey().device, e.getValue(), untested.contains(e.getKey())))
            .toList();
    networkByVip.clear();
    networks.forEach(network -> network.vips.forEach(vip -> networkByVip.put(vip, network)));
  }

  private static Link add(Map<Link, List<InetAddress>> vips, String device, InetAddress vip) {
    var link = new Link(device, vip instanceof Inet4Address);
    vips.computeIfAbsent(link, _ -> new ArrayList<>()).add(vip);
    return link;
  }

  /** Returns this director's name, or null without a {@code cluster} block. */
  @Nullable String name() {
    return cluster == null || cluster.self() == null ? null : cluster.self().name();
  }

  /** Returns whether VRRP may move an address, whatever the probes say. */
  boolean isVirtual(InetAddress address) {
    return !owners.of(address).isEmpty();
  }

  boolean isDirector(InetAddress address) {
    return cluster != null && cluster.entryOf(address, null).isPresent();
  }

  List<Network> networks() {
    return networks;
  }

  /** Returns the network of a VIP, or null if no probe may move that VIP. */
  @Nullable Network networkOf(InetAddress vip) {
    return networkByVip.get(vip);
  }

  boolean isUntested(InetAddress vip) {
    Network network = networkOf(vip);
    return network != null && network.untested;
  }

  @Nullable String deviceOf(InetAddress vip) {
    Network network = networkOf(vip);
    return network == null ? null : network.device;
  }
}
