package dev.sluice.director.plan;

import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.PlaneDependency;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An immutable index of how each VIP gets to a director: which VRRP instances own it, or whether it
 * is announced as a route. An instance <em>owns</em> the VIPs that its configuration lists,
 * whatever its current state; this is not the "address owner" of the VRRP RFCs. The index is
 * derived from the configuration, as part of the {@link ServicePlan}.
 *
 * @param byAddress the names of the VRRP instances that own each address
 * @param instances the names of all VRRP instances
 * @param ofVirtualMacs the addresses of instances that use a virtual MAC
 * @param onLoopback the addresses that a MASTER puts on the loopback
 * @param announced the addresses that are advertised to routers
 */
public record VipOwnerIndex(
    Map<InetAddress, Set<String>> byAddress,
    Set<String> instances,
    Set<InetAddress> ofVirtualMacs,
    Set<InetAddress> onLoopback,
    Set<InetAddress> announced) {
  public static final VipOwnerIndex NONE =
      new VipOwnerIndex(Map.of(), Set.of(), Set.of(), Set.of(), Set.of());

  public VipOwnerIndex {
    byAddress = Map.copyOf(byAddress);
    instances = Set.copyOf(instances);
    ofVirtualMacs = Set.copyOf(ofVirtualMacs);
    onLoopback = Set.copyOf(onLoopback);
  }

  public static VipOwnerIndex of(List<VrrpInstance> instances) {
    Map<InetAddress, Set<String>> owners = new HashMap<>();
    Set<InetAddress> ofVirtualMacs = new HashSet<>();
    Set<InetAddress> onLoopback = new HashSet<>();
    for (VrrpInstance i : instances) {
      for (List<VirtualAddress> addresses :
          List.of(i.held().addresses(), i.held().excludedAddresses())) {
        for (VirtualAddress a : addresses) {
          owners.computeIfAbsent(a.address(), _ -> new HashSet<>()).add(i.name());
          if (i.link().vmac() != null) {
            ofVirtualMacs.add(a.address());
          }
          if ("lo".equals(a.device())) {
            onLoopback.add(a.address());
          }
        }
      }
    }
    return new VipOwnerIndex(
        owners,
        instances.stream().map(VrrpInstance::name).collect(Collectors.toSet()),
        ofVirtualMacs,
        onLoopback,
        Set.of());
  }

  /**
   * Returns a copy with the addresses of the {@code announce} block, or this object if the block is
   * null.
   */
  public VipOwnerIndex withAnnounced(@Nullable Announce announce) {
    return announce == null
        ? this
        : new VipOwnerIndex(
            byAddress,
            instances,
            ofVirtualMacs,
            onLoopback,
            announce.addresses().stream()
                .map(Announce.Address::address)
                .collect(Collectors.toUnmodifiableSet()));
  }

  /**
   * Returns the addresses that other directors may have too: those of VRRP instances, and the
   * announced ones.
   */
  public Set<InetAddress> shared() {
    Set<InetAddress> all = new HashSet<>(byAddress.keySet());
    all.addAll(announced);
    return all;
  }

  /**
   * Returns, for each instance that has a service at one of its VIPs, whether all or only some of
   * its VIPs depend on the data plane. A VIP without a service works without the data plane. A
   * link-local address without a service is ignored, however, because each IPv6 instance has to
   * have one (RFC 9568 5.2.9), and it is no reason to go on without the data plane.
   *
   * @param serviceAddresses the addresses of all services
   */
  public Map<String, PlaneDependency> planeNeeds(Set<InetAddress> serviceAddresses) {
    Set<String> withServices = new HashSet<>();
    Set<String> withOthers = new HashSet<>();
    byAddress.forEach((address, names) -> {
      if (serviceAddresses.contains(address)) {
        withServices.addAll(names);
      } else if (!address.isLinkLocalAddress()) {
        withOthers.addAll(names);
      }
    });
    return withServices.stream()
        .collect(
            Collectors.toMap(
                name -> name,
                name ->
                    withOthers.contains(name)
                        ? PlaneDependency.SOME_ADDRESSES
                        : PlaneDependency.ALL_ADDRESSES));
  }

  /** Returns the names of the VRRP instances that own the address. */
  public Set<String> of(InetAddress address) {
    return byAddress.getOrDefault(address, Set.of());
  }
}
