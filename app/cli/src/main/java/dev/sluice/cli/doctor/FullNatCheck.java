package dev.sluice.cli.doctor;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.FullNatPortRange;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.host.HostNetworkState;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Route;
import dev.sluice.lvs.PersistentFixCommands;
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
 * Warns about risks in the local addresses and ports of full NAT, for {@code sluice doctor} and
 * {@code sluice check}. With full NAT, a director connects to the servers from a <em>local
 * address</em> of its own.
 *
 * <p>The risks are a narrow port range, a local address that does not move in a failover, and a
 * local address to which servers cannot reply. Clients may be served despite them, so the daemon
 * does not treat them as host faults. Health checks do not reveal them, because they use another
 * source address.
 */
public final class FullNatCheck {
  /**
   * The number of servers whose routes are looked up. Further servers are mostly behind the same
   * devices.
   */
  private static final int MAX_SERVERS_CHECKED = 64;

  private static final int LOOPBACK_IFINDEX = 1;

  private FullNatCheck() {}

  /** Warns if the ephemeral port range of local programs leaves too few ports for full NAT. */
  static List<DoctorFinding> checkPortRange(
      HostNetworkState kernel, List<ForwardedService> services) {
    FullNatPortRange ports = FullNatPortRange.of(kernel.sysctl(FullNatPortRange.SYSCTL).orElse(""));
    return ports.isNarrow()
            && services.stream()
                .flatMap(s -> s.serversWith(ForwardingMethod.FULLNAT))
                .findAny()
                .isPresent()
        ? List.of(
            DoctorFinding.warn(
                "full NAT",
                ports.describe() + ": further connections are dropped",
                PersistentFixCommands.DEFAULT_PORT_RANGE))
        : List.of();
  }

  /**
   * Returns a warning for each device that leads to full NAT servers but has no VRRP address. The
   * default local address on such a device does not move in a failover.
   */
  static List<DoctorFinding> checkFailover(
      HostNetworkState kernel, @Nullable Configuration configuration) {
    if (configuration == null || configuration.vrrpInstances().isEmpty()) {
      return List.of();
    }
    List<PlaneSpec.VirtualAddress> moving =
        ServicePlan.of(configuration, /* vrrpEnabled= */ true, /* servicesEnabled= */ false)
            .plane()
            .virtualAddresses()
            .stream()
            .filter(vip -> !vip.announced())
            .toList();
    Map<String, DoctorFinding> byDevice = new LinkedHashMap<>();
    // All directors serve an announced VIP, but only the master could use an address that moves.
    List<RealServer> servers =
        servers(configuration, s -> configuration.announcesVipOf(s) ? List.of() : s.realServers());
    for (InetAddress server : withDefaultAddress(servers)) {
      kernel
          .routeInAnyVrf(server)
          .filter(Route::forwards)
          .map(route -> kernel.nameOf(route.outInterface()))
          .filter(device ->
              moving.stream()
                  .noneMatch(a -> a.device().equals(device) && sameFamily(a.address(), server)))
          .ifPresent(device -> byDevice.putIfAbsent(device, addressDoesNotMove(server, device)));
    }
    return List.copyOf(byDevice.values());
  }

  private static DoctorFinding addressDoesNotMove(InetAddress server, String device) {
    return DoctorFinding.warn(
        "full NAT",
        Addresses.text(server)
            + " is reached through "
            + device
            + ", which has no virtual address: a failover breaks its connections, because"
            + " only this director has the source address that the server sees",
        "in a vrrp_instance: virtual_ipaddress_excluded { ADDRESS dev " + device + " }");
  }

  /** Returns the results of {@link #warnings} as findings for {@code sluice doctor}. */
  static List<DoctorFinding> checkLocalAddresses(
      HostNetworkState kernel, @Nullable Configuration configuration) {
    return configuration == null
        ? List.of()
        : warnings(kernel, configuration).stream()
            .map(d ->
                DoctorFinding.warn(
                    "local address", d.message() + "; " + d.consequence(), d.remedy()))
            .toList();
  }

  /**
   * Returns a warning for each local address that servers cannot reply to, either at once or after
   * an uplink has failed.
   */
  public static List<Diagnostic> warnings(HostNetworkState kernel, Configuration configuration) {
    List<RealServer> servers = servers(configuration, VirtualServer::serversAndTemplates);
    boolean announces = configuration.announce() != null;
    List<Diagnostic> found = new ArrayList<>();
    try {
      servers.stream()
          .flatMap(r -> r.forwarding().fullNat().localAddresses().stream())
          .distinct()
          .forEach(local -> found.addAll(checkResolvable(kernel, local, announces)));
      if (announces) {
        withDefaultAddress(servers)
            .forEach(server -> found.addAll(checkUplinkAddress(kernel, server)));
      }
    } catch (SyscallException _) {
      return List.of(); // the kernel's tables cannot be read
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

  /**
   * Returns the addresses of the servers for which the file names no local address, at most {@link
   * #MAX_SERVERS_CHECKED}.
   */
  private static List<InetAddress> withDefaultAddress(List<RealServer> servers) {
    return servers.stream()
        .filter(r ->
            r.forwarding().fullNat().localAddresses().stream()
                .noneMatch(local -> sameFamily(local, r.address())))
        .map(RealServer::address)
        .distinct()
        .limit(MAX_SERVERS_CHECKED)
        .toList();
  }

  /**
   * Warns about a local address that is in the subnet of one device but assigned to another, if ARP
   * or neighbor discovery for it then gets no reply.
   */
  private static List<Diagnostic> checkResolvable(
      HostNetworkState kernel, InetAddress local, boolean announces) {
    List<Integer> holders =
        kernel.addresses().stream()
            .filter(a -> a.address().equals(local))
            .map(InterfaceAddress::ifindex)
            .toList();
    List<Integer> segments =
        kernel.addresses().stream()
            .filter(a -> a.ifindex() != LOOPBACK_IFINDEX && isInNetworkOf(a, local))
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
    } else if (Set.of(1, 2).contains(kernel.effectiveIpv4Setting("arp_ignore", device))) {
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

  /**
   * Warns if the server's default local address, which is the preferred source of its route,
   * belongs to one of several uplinks. Open connections end when that uplink fails.
   */
  private static List<Diagnostic> checkUplinkAddress(HostNetworkState kernel, InetAddress server) {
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
