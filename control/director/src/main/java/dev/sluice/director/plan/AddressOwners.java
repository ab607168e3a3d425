package dev.sluice.director.plan;

import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.PlaneNeed;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The VRRP instances that own each address.
 *
 * @param byAddress names of instances
 * @param instances the names of all instances
 * @param ofVirtualMacs addresses with a virtual MAC
 * @param onLoopback addresses that a MASTER puts on the loopback
 * @param announced the addresses that routers are to be told of
 */
public record AddressOwners(
    Map<InetAddress, Set<String>> byAddress,
    Set<String> instances,
    Set<InetAddress> ofVirtualMacs,
    Set<InetAddress> onLoopback,
    Set<InetAddress> announced) {
  public static final AddressOwners NONE =
      new AddressOwners(Map.of(), Set.of(), Set.of(), Set.of(), Set.of());

  public AddressOwners {
    byAddress = Map.copyOf(byAddress);
    instances = Set.copyOf(instances);
    ofVirtualMacs = Set.copyOf(ofVirtualMacs);
    onLoopback = Set.copyOf(onLoopback);
  }

  public static AddressOwners of(List<VrrpInstance> instances) {
    Map<InetAddress, Set<String>> owners = new HashMap<>();
    Set<InetAddress> ofVirtualMacs = new HashSet<>();
    Set<InetAddress> onLoopback = new HashSet<>();
    for (VrrpInstance i : instances) {
      for (List<VirtualAddress> held :
          List.of(i.held().addresses(), i.held().excludedAddresses())) {
        for (VirtualAddress a : held) {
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
    return new AddressOwners(
        owners,
        instances.stream().map(VrrpInstance::name).collect(Collectors.toSet()),
        ofVirtualMacs,
        onLoopback,
        Set.of());
  }

  /** These owners, and the addresses of this block; null: there is none. */
  public AddressOwners with(@Nullable Announce announce) {
    return announce == null
        ? this
        : new AddressOwners(
            byAddress,
            instances,
            ofVirtualMacs,
            onLoopback,
            announce.addresses().stream()
                .map(Announce.Address::address)
                .collect(Collectors.toUnmodifiableSet()));
  }

  /** The addresses that other directors have, too. */
  public Set<InetAddress> shared() {
    Set<InetAddress> all = new HashSet<>(byAddress.keySet());
    all.addAll(announced);
    return all;
  }

  /**
   * How much the instances depend on the plane. A link-local address is no reason to go on without
   * it: each IPv6 instance has to have one (RFC 9568 5.2.9).
   *
   * @param served the addresses of services
   */
  public Map<String, PlaneNeed> planeNeeds(Set<InetAddress> served) {
    Set<String> withServices = new HashSet<>();
    Set<String> withOthers = new HashSet<>();
    byAddress.forEach((address, names) -> {
      if (served.contains(address)) {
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
                        ? PlaneNeed.SOME_ADDRESSES
                        : PlaneNeed.ALL_ADDRESSES));
  }

  public Set<String> of(InetAddress address) {
    return byAddress.getOrDefault(address, Set.of());
  }
}
