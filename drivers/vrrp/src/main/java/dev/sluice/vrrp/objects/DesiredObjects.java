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
 * Lists the kernel objects of a MASTER in the order in which they are added: virtual addresses,
 * excluded ones, the routes to their subnets, routes, rules (keepalived's
 * vrrp_state_become_master).
 */
public final class DesiredObjects {
  private DesiredObjects() {}

  /**
   * The objects of an instance that is MASTER; {@code device}: where an address goes, null for
   * nowhere.
   */
  public static List<KernelObject> of(
      VrrpInstance instance, Function<VirtualAddress, @Nullable String> device) {
    List<KernelObject> all = new ArrayList<>();
    instance.held().addresses().forEach(address -> all.add(address(address, device)));
    instance.held().excludedAddresses().forEach(address -> all.add(address(address, device)));
    addSubnets(all);
    add(all, instance.held().routes(), instance.held().rules());
    return List.copyOf(all);
  }

  /** The daemon's own objects. */
  public static List<KernelObject> of(StaticObjects statics, String defaultDevice) {
    List<KernelObject> all = new ArrayList<>();
    for (VirtualAddress address : statics.addresses()) {
      String device = address.device();
      all.add(new KernelObject.Address(device == null ? defaultDevice : device, address));
    }
    addSubnets(all);
    add(all, statics.routes(), statics.rules());
    return List.copyOf(all);
  }

  /**
   * An address that moves is no source for what this machine begins (RFC 6724 rule 3): the answers
   * would go to another one, or to a real server that has the address on its loopback. keepalived
   * wants that of IPv6 host addresses only, and the kernel knows no such thing in IPv4.
   */
  private static KernelObject address(
      VirtualAddress address, Function<VirtualAddress, @Nullable String> device) {
    String name = device.apply(address);
    boolean unsaid = address.preferredLifetime() == null;
    return new KernelObject.Address(
        name == null ? "" : name,
        unsaid && address.address() instanceof Inet6Address
            ? address.preferredFor(Duration.ZERO)
            : address);
  }

  private static void addSubnets(List<KernelObject> to) {
    Set<KernelObject> routes = new LinkedHashSet<>();
    for (KernelObject object : to) {
      if (object instanceof KernelObject.Address address) {
        SubnetRoute.of(address).ifPresent(routes::add);
      }
    }
    to.addAll(routes);
  }

  private static void add(List<KernelObject> to, List<RouteSpec> routes, List<RuleSpec> rules) {
    routes.forEach(route -> to.add(new KernelObject.Route(route)));
    rules.forEach(rule -> to.add(new KernelObject.Rule(rule)));
  }
}
