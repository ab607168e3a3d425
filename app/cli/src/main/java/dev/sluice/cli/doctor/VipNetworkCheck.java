package dev.sluice.cli.doctor;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.diagnose.host.HostNetworkState;
import dev.sluice.diagnose.otherdaemons.ConflictingDaemonFinder;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.Wording;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.InterfaceTopology;
import dev.sluice.linux.netlink.Link;
import dev.sluice.lvs.PersistentFixCommands;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The hints of {@code sluice doctor} about VIPs that may not work as their operator expects. */
final class VipNetworkCheck {
  private static final int MAX_NAMED = 3;

  private VipNetworkCheck() {}

  static List<DoctorFinding> examine(Configuration configuration, HostNetworkState kernel) {
    Set<InetAddress> vips = ConflictingDaemonFinder.vrrpAddresses(configuration);
    List<InterfaceAddress> own =
        kernel.addresses().stream()
            .filter(a -> a.scope() == InterfaceAddress.SCOPE_GLOBAL && !vips.contains(a.address()))
            .toList();
    // A provider or a routing daemon brings such VIPs here.
    boolean routed =
        configuration.announce() != null || !configuration.floatingAddresses().isEmpty();
    List<InetAddress> foreign = new ArrayList<>();
    List<InetAddress> deprecated = new ArrayList<>();
    Map<List<String>, List<InetAddress>> answeredBy = new LinkedHashMap<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      Stream.concat(
              instance.held().addresses().stream(), instance.held().excludedAddresses().stream())
          .filter(vip -> !vip.address().isLinkLocalAddress())
          .forEach(vip -> {
            String device = vip.device() == null ? instance.interfaceName() : vip.device();
            // On an interface without an address of its family, only the VIP itself defines the
            // network.
            if (!routed
                && own.stream()
                    .anyMatch(a ->
                        a.address().getClass() == vip.address().getClass()
                            && Objects.equals(kernel.nameOf(a.ifindex()), device))
                && own.stream().noneMatch(a -> a.covers(vip.address()))) {
              foreign.add(vip.address());
            }
            List<String> cards =
                answeringCards(vip.address(), instance.interfaceOf(vip), own, kernel);
            if (cards.size() > 1) {
              answeredBy.computeIfAbsent(cards, _ -> new ArrayList<>()).add(vip.address());
            }
            if (configuration.cluster() == null && isDeprecatedOnlyBySluice(vip)) {
              deprecated.add(vip.address());
            }
          });
    }
    return Stream.of(
            answeredBy.entrySet().stream().map(e -> severalCards(e.getKey(), e.getValue())),
            hint(
                foreign,
                "no network of this machine's own addresses contains %s, so a router must send that traffic here",
                "choose a free address from a network that 'ip address' shows, unless a router has such a route or the clients are in the VIP's own network"),
            hint(
                deprecated,
                "unlike with keepalived, %s is deprecated, so it is not the source of this machine's own IPv6 connections",
                "to make it the source, add the option preferred_lft forever to the line of the address, unless real servers have it too; preferred_lft 0 ends this hint"))
        .flatMap(findings -> findings)
        .toList();
  }

  /**
   * Returns the interfaces in a VIP's subnet that answer ARP for it, beginning with the VIP's own.
   * By default, Linux answers on every interface for all addresses of the same VRF.
   */
  private static List<String> answeringCards(
      InetAddress vip, String device, List<InterfaceAddress> own, HostNetworkState kernel) {
    var links = new InterfaceTopology(kernel.links());
    Optional<Link> vrf = links.link(device).flatMap(links::vrf);
    return own.stream()
        .filter(a -> a.ipv4() && a.prefixLength() < 32 && a.covers(vip))
        .flatMap(a -> links.link(a.ifindex()).stream())
        .filter(link -> link.up() && link.arp() && !link.loopback() && links.vrf(link).equals(vrf))
        .map(Link::name)
        .distinct()
        .filter(card ->
            card.equals(device)
                || (kernel.effectiveIpv4Setting("arp_ignore", card) == 0
                    && kernel.effectiveIpv4Setting("arp_filter", card) == 0))
        .sorted(Comparator.comparing(card -> !card.equals(device)))
        .toList();
  }

  private static DoctorFinding severalCards(List<String> cards, List<InetAddress> vips) {
    return DoctorFinding.warn(
        "vip",
        "%s are in the same subnet, and each answers ARP for %s: clients may arrive on an interface whose failure does not move the VIP"
            .formatted(
                String.join(" and ", cards), Wording.abbreviate(vips, MAX_NAMED, Addresses::text)),
        PersistentFixCommands.sysctl(
            cards.stream()
                .skip(1)
                .flatMap(card ->
                    Stream.of(
                        Sysctl.dotted("ipv4", card, "arp_ignore") + "=1",
                        Sysctl.dotted("ipv4", card, "arp_announce") + "=2"))
                .collect(Collectors.joining(" "))));
  }

  private static boolean isDeprecatedOnlyBySluice(VirtualAddress vip) {
    return vip.address() instanceof Inet6Address
        && vip.prefixLength() < 128
        && vip.preferredLifetime() == null;
  }

  private static Stream<DoctorFinding> hint(List<InetAddress> vips, String fact, String remedy) {
    return vips.isEmpty()
        ? Stream.empty()
        : Stream.of(
            DoctorFinding.warn(
                "vip",
                fact.formatted(Wording.abbreviate(vips, MAX_NAMED, Addresses::text)),
                remedy));
  }
}
