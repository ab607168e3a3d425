package dev.sluice.cli.doctor;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.VrfRoutes;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Local addresses of full NAT that servers cannot answer to on this machine, now or after an uplink
 * has failed. Health checks do not show it: they come from another address.
 */
public final class LocalAddressCheck {
  /** So many servers are looked up: others are mostly behind the same devices. */
  private static final int MOST = 64;

  private static final int LOOPBACK = 1;

  private final RouteNetlink netlink;
  private final boolean announces;
  private final List<InterfaceAddress> addresses;
  private final Map<Integer, String> names = new HashMap<>();
  private final Set<Problem> problems = new LinkedHashSet<>();

  private record Problem(String code, String fact, String consequence, String fix) {}

  private LocalAddressCheck(RouteNetlink netlink, @Nullable Announce announce) {
    this.netlink = netlink;
    this.announces = announce != null;
    this.addresses = netlink.addresses();
    for (Link link : netlink.links()) {
      names.put(link.index(), link.name());
    }
  }

  /** For {@code doctor}. */
  public static List<Finding> examine(@Nullable Configuration configuration) {
    return configuration == null
        ? List.of()
        : problems(configuration).stream()
            .map(p -> Finding.warn("local address", p.fact + "; " + p.consequence, p.fix))
            .toList();
  }

  /** For {@code check}: adds warnings, and leaves keepalived's exit status as it is. */
  public static LoadResult addTo(LoadResult loaded) {
    List<Diagnostic> all = new ArrayList<>(loaded.diagnostics());
    for (Problem p : problems(loaded.configuration())) {
      all.add(
          new Diagnostic(
              Diagnostic.Severity.WARNING,
              p.code,
              null,
              null,
              p.fact,
              p.consequence,
              p.fix,
              false,
              List.of()));
    }
    return new LoadResult(
        loaded.configuration(),
        all,
        loaded.verdict(),
        loaded.positions(),
        loaded.onIpvs(),
        loaded.text());
  }

  private static Set<Problem> problems(Configuration configuration) {
    List<RealServer> servers =
        Stream.concat(
                configuration.virtualServers().stream(),
                configuration.selectedServices().stream().map(SelectedService::service))
            .map(VirtualServer::writtenServers)
            .flatMap(List::stream)
            .filter(r -> r.forwarding().method() == ForwardingMethod.FULLNAT)
            .toList();
    if (servers.isEmpty()) {
      return Set.of();
    }
    try (var netlink = RouteNetlink.open()) {
      var check = new LocalAddressCheck(netlink, configuration.announce());
      servers.stream()
          .flatMap(r -> r.forwarding().fullNat().localAddresses().stream())
          .distinct()
          .forEach(check::resolvable);
      if (check.announces) {
        servers.stream()
            .filter(r -> !namesLocalAddress(r))
            .map(RealServer::address)
            .distinct()
            .limit(MOST)
            .forEach(check::survivesAnUplink);
      }
      return check.problems;
    } catch (SyscallException e) {
      return Set.of(); // nothing can be said without the kernel's tables
    }
  }

  private static boolean namesLocalAddress(RealServer server) {
    return server.forwarding().fullNat().localAddresses().stream()
        .anyMatch(local -> local.getClass() == server.address().getClass());
  }

  /** An address in the network of one device, and held by another: neighbours ask in vain. */
  private void resolvable(InetAddress local) {
    List<InterfaceAddress> held =
        addresses.stream().filter(a -> a.address().equals(local)).toList();
    List<InterfaceAddress> segments =
        addresses.stream().filter(a -> a.ifindex() != LOOPBACK && isInNetworkOf(a, local)).toList();
    if (held.isEmpty()
        || segments.isEmpty()
        || segments.stream()
            .anyMatch(s -> held.stream().anyMatch(h -> h.ifindex() == s.ifindex()))) {
      return;
    }
    String device = name(segments.getFirst().ifindex());
    String reason =
        !held.getFirst().ipv4()
            ? "IPv6 answers neighbour solicitations only for a device's own addresses"
            : announces
                ? "announce sets arp_ignore"
                : ignoresArp("all") || ignoresArp(device) ? "arp_ignore is set" : null;
    if (reason != null) {
      String address = Addresses.text(local);
      problems.add(
          new Problem(
              "local-address-hidden",
              "local_address %s is on %s, but in the network of %s, and %s"
                  .formatted(address, name(held.getFirst().ifindex()), device, reason),
              "neighbours cannot resolve it, so the servers' answers are lost unless a route leads"
                  + " them here",
              "put it on that device: static_ipaddress { %s dev %s }".formatted(address, device)));
    }
  }

  private static boolean isInNetworkOf(InterfaceAddress a, InetAddress other) {
    return a.prefixLength() < Addresses.width(a.address())
        && other.getClass() == a.address().getClass()
        && a.sameSubnet(InterfaceAddress.virtual(a.ifindex(), other, a.prefixLength()));
  }

  private static boolean ignoresArp(String device) {
    String value =
        Sysctl.read("net.ipv4.conf." + device.replace('.', '/') + ".arp_ignore").orElse("0");
    return value.equals("1") || value.equals("2");
  }

  /** The default local address is that of the route; it may belong to one of several uplinks. */
  private void survivesAnUplink(InetAddress server) {
    Route route = new VrfRoutes(netlink).to(server).orElse(null);
    InetAddress source = route == null || route.gateway() == null ? null : route.preferredSource();
    Set<Integer> uplinks = source == null ? Set.of() : netlink.devicesTo(server);
    if (source == null || uplinks.size() < 2) {
      return;
    }
    for (InterfaceAddress a : addresses) {
      if (a.address().equals(source) && uplinks.contains(a.ifindex())) {
        problems.add(
            new Problem(
                "local-address-of-uplink",
                "servers with full NAT see the local address %s of %s, one of %d uplinks to them"
                    .formatted(Addresses.text(source), name(a.ifindex()), uplinks.size()),
                "open connections end when that uplink fails",
                "give this director an address of its own on lo, export it to the routers, and"
                    + " name it in the virtual_server: local_address ADDRESS"));
      }
    }
  }

  private String name(int ifindex) {
    return names.getOrDefault(ifindex, "?");
  }
}
