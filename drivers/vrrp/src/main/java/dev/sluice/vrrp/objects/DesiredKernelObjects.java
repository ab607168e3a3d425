package dev.sluice.vrrp.objects;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import java.net.Inet6Address;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Derives from the configuration the addresses, routes and rules that the driver must add to the
 * kernel, for a MASTER or as static objects.
 *
 * <p>The objects are listed in the order in which they are added: virtual addresses, excluded
 * addresses, the routes to their subnets, routes, and rules. This follows keepalived's {@code
 * vrrp_state_become_master}.
 */
public final class DesiredKernelObjects {
  private DesiredKernelObjects() {}

  /**
   * Returns the objects that an instance has as MASTER.
   *
   * @param device returns the device to which an address is added, or null if it has none
   */
  public static List<KernelObject> of(
      VrrpInstance instance, Function<VirtualAddress, @Nullable String> device) {
    List<KernelObject> all = new ArrayList<>();
    instance.held().addresses().forEach(address -> all.add(toKernelAddress(address, device)));
    instance
        .held()
        .excludedAddresses()
        .forEach(address -> all.add(toKernelAddress(address, device)));
    addSubnetRoutes(all);
    addRoutesAndRules(all, instance.held().routes(), instance.held().rules());
    return List.copyOf(all);
  }

  /** Returns the static objects, which exist in every VRRP state. */
  public static List<KernelObject> of(StaticObjects statics, String defaultDevice) {
    List<KernelObject> all = new ArrayList<>();
    for (VirtualAddress address : statics.addresses()) {
      String device = address.device();
      all.add(new KernelObject.Address(device == null ? defaultDevice : device, address));
    }
    addSubnetRoutes(all);
    addRoutesAndRules(all, statics.routes(), statics.rules());
    return List.copyOf(all);
  }

  /**
   * Converts a virtual address, and marks an IPv6 address as deprecated unless a preferred lifetime
   * is configured.
   *
   * <p>An address that can move must not be the source of connections that this host opens (RFC
   * 6724 rule 3). The replies would go to another load balancer after a failover, or to a real
   * server that has the address on its loopback. keepalived deprecates only IPv6 host addresses,
   * and the kernel has no such mechanism for IPv4.
   */
  private static KernelObject toKernelAddress(
      VirtualAddress address, Function<VirtualAddress, @Nullable String> device) {
    String name = device.apply(address);
    boolean noLifetimeConfigured = address.preferredLifetime() == null;
    return new KernelObject.Address(
        name == null ? "" : name,
        noLifetimeConfigured && address.address() instanceof Inet6Address
            ? address.preferredFor(Duration.ZERO)
            : address);
  }

  private static void addSubnetRoutes(List<KernelObject> objects) {
    Set<KernelObject> routes = new LinkedHashSet<>();
    for (KernelObject object : objects) {
      if (object instanceof KernelObject.Address address) {
        SubnetRoute.of(address).ifPresent(routes::add);
      }
    }
    objects.addAll(routes);
  }

  private static void addRoutesAndRules(
      List<KernelObject> objects, List<RouteSpec> routes, List<RuleSpec> rules) {
    routes.forEach(route -> objects.add(new KernelObject.Route(route)));
    rules.forEach(rule -> objects.add(new KernelObject.Rule(rule)));
  }
}
