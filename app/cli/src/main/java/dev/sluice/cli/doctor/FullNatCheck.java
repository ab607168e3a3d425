package dev.sluice.cli.doctor;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.PortRange;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.machine.Kernel;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Route;
import dev.sluice.lvs.Permanent;
import dev.sluice.lvs.PlaneSpec;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Risks of the local addresses and ports of full NAT. Clients may be served in spite of them, so
 * they are no obstacles for the daemon. Health checks do not show them: they use another address.
 */
public final class FullNatCheck {
  /** So many servers are looked up: others are mostly behind the same devices. */
  private static final int MOST = 64;

  private static final int LOOPBACK = 1;

  private FullNatCheck() {}

  /** Whether the ports of programs leave enough for full NAT. */
  static List<Finding> portRange(Kernel kernel, List<ForwardedService> services) {
    PortRange ports = PortRange.of(kernel.sysctl(PortRange.SYSCTL).orElse(""));
    return ports.isNarrow()
            && services.stream()
                .flatMap(s -> s.serversWith(ForwardingMethod.FULLNAT))
                .findAny()
                .isPresent()
        ? List.of(
            Finding.warn(
                "full NAT",
                ports.describe() + ": further connections are dropped",
                Permanent.DEFAULT_PORT_RANGE))
        : List.of();
  }

  /** One finding for each device on which the default local address does not move with VRRP. */
  static List<Finding> takeover(Kernel kernel, @Nullable Configuration configuration) {
    if (configuration == null || configuration.vrrpInstances().isEmpty()) {
      return List.of();
    }
    List<PlaneSpec.VirtualAddress> moving =
        ServicePlan.of(configuration, /* vrrp= */ true, /* services= */ false)
            .plane()
            .virtualAddresses();
    Map<String, Finding> byDevice = new LinkedHashMap<>();
    for (InetAddress server :
        withDefaultAddress(servers(configuration, VirtualServer::realServers))) {
      kernel
          .routeInAnyVrf(server)
          .filter(Route::forwards)
          .map(route -> kernel.nameOf(route.outInterface()))
          .filter(device ->
              moving.stream()
                  .noneMatch(a -> a.device().equals(device) && sameFamily(a.address(), server)))
          .ifPresent(device -> byDevice.putIfAbsent(device, stays(server, device)));
    }
    return List.copyOf(byDevice.values());
  }

  private static Finding stays(InetAddress server, String device) {
    return Finding.warn(
        "full NAT",
        Addresses.text(server)
            + " is reached through "
            + device
            + ", which has no virtual address: a failover breaks its connections, because"
            + " only this director has the source address that the server sees",
        "in a vrrp_instance: virtual_ipaddress_excluded { ADDRESS dev " + device + " }");
  }

  /** {@link #warnings} for {@code doctor}. */
  static List<Finding> localAddresses(Kernel kernel, @Nullable Configuration configuration) {
    return configuration == null
        ? List.of()
        : warnings(kernel, configuration).stream()
            .map(d ->
                Finding.warn("local address", d.message() + "; " + d.consequence(), d.remedy()))
            .toList();
  }

  /** Local addresses that servers cannot answer to, now or after an uplink has failed. */
  public static List<Diagnostic> warnings(Kernel kernel, Configuration configuration) {
    List<RealServer> servers = servers(configuration, VirtualServer::writtenServers);
    boolean announces = configuration.announce() != null;
    List<Diagnostic> found = new ArrayList<>();
    try {
      servers.stream()
          .flatMap(r -> r.forwarding().fullNat().localAddresses().stream())
          .distinct()
          .forEach(local -> found.addAll(hidden(kernel, local, announces)));
      if (announces) {
        withDefaultAddress(servers).forEach(server -> found.addAll(ofUplink(kernel, server)));
      }
    } catch (SyscallException _) {
      return List.of(); // nothing can be said without the kernel's tables
    }
    return found.stream().distinct().toList();
  }

  private static List<RealServer> servers(
      Configuration configuration, Function<VirtualServer, List<RealServer>> of) {
    return Stream.concat(
            configuration.virtualServers().stream(),
            configuration.selectedServices().stream().map(SelectedService::service))
        .flatMap(service -> of.apply(service).stream())
        .filter(r -> r.forwarding().method() == ForwardingMethod.FULLNAT)
        .toList();
  }

  /** The first servers for which the file names no local address. */
  private static List<InetAddress> withDefaultAddress(List<RealServer> servers) {
    return servers.stream()
        .filter(r ->
            r.forwarding().fullNat().localAddresses().stream()
                .noneMatch(local -> sameFamily(local, r.address())))
        .map(RealServer::address)
        .distinct()
        .limit(MOST)
        .toList();
  }

  /** An address in the network of one device, and held by another: neighbours ask in vain. */
  private static List<Diagnostic> hidden(Kernel kernel, InetAddress local, boolean announces) {
    List<Integer> holders =
        kernel.addresses().stream()
            .filter(a -> a.address().equals(local))
            .map(InterfaceAddress::ifindex)
            .toList();
    List<Integer> segments =
        kernel.addresses().stream()
            .filter(a -> a.ifindex() != LOOPBACK && isInNetworkOf(a, local))
            .map(InterfaceAddress::ifindex)
            .toList();
    if (holders.isEmpty() || segments.isEmpty() || segments.stream().anyMatch(holders::contains)) {
      return List.of();
    }
    String device = kernel.nameOf(segments.getFirst());
    String reason;
    if (local instanceof Inet6Address) {
      reason = "IPv6 answers neighbour solicitations only for a device's own addresses";
    } else if (announces) {
      reason = "announce sets arp_ignore";
    } else if (Set.of(1, 2).contains(kernel.effective("arp_ignore", device))) {
      reason = "arp_ignore is set";
    } else {
      return List.of();
    }
    String address = Addresses.text(local);
    return warning(
        "local-address-hidden",
        "local_address %s is on %s, but in the network of %s, and %s"
            .formatted(address, kernel.nameOf(holders.getFirst()), device, reason),
        "neighbours cannot resolve it, so the servers' answers are lost unless a route leads them here",
        "put it on that device: static_ipaddress { %s dev %s }".formatted(address, device));
  }

  private static boolean isInNetworkOf(InterfaceAddress a, InetAddress other) {
    return a.prefixLength() < Addresses.width(a.address())
        && sameFamily(other, a.address())
        && a.sameSubnet(InterfaceAddress.virtual(a.ifindex(), other, a.prefixLength()));
  }

  /** The default local address is that of the route; it may belong to one of several uplinks. */
  private static List<Diagnostic> ofUplink(Kernel kernel, InetAddress server) {
    Route route = kernel.routeInAnyVrf(server).orElse(null);
    InetAddress source = route == null || route.gateway() == null ? null : route.preferredSource();
    Set<Integer> uplinks = source == null ? Set.of() : kernel.devicesTo(server);
    for (InterfaceAddress a : kernel.addresses()) {
      if (uplinks.size() > 1 && a.address().equals(source) && uplinks.contains(a.ifindex())) {
        return warning(
            "local-address-of-uplink",
            "servers with full NAT see the local address %s of %s, one of %d uplinks to them"
                .formatted(Addresses.text(a.address()), kernel.nameOf(a.ifindex()), uplinks.size()),
            "open connections end when that uplink fails",
            "give this director an address of its own on lo, export it to the routers, and"
                + " name it in the virtual_server: local_address ADDRESS");
      }
    }
    return List.of();
  }

  private static List<Diagnostic> warning(
      String code, String fact, String consequence, String fix) {
    return List.of(
        new Diagnostic(
            Diagnostic.Severity.WARNING,
            code,
            /* position= */ null,
            /* sourceLine= */ null,
            fact,
            consequence,
            fix,
            /* counted= */ false,
            List.of()));
  }

  private static boolean sameFamily(InetAddress one, InetAddress other) {
    return one.getClass() == other.getClass();
  }
}
