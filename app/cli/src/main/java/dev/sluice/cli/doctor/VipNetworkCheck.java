package dev.sluice.cli.doctor;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.diagnose.host.HostNetworkState;
import dev.sluice.diagnose.otherdaemons.ConflictingDaemonFinder;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Wording;
import dev.sluice.linux.netlink.InterfaceAddress;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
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
            if (configuration.cluster() == null && isDeprecatedOnlyBySluice(vip)) {
              deprecated.add(vip.address());
            }
          });
    }
    return Stream.concat(
            hint(
                foreign,
                "no network of this machine's own addresses contains %s, so a router must send that traffic here",
                "choose a free address from a network that 'ip address' shows, unless a router has such a route or the clients are in the VIP's own network"),
            hint(
                deprecated,
                "unlike with keepalived, %s is deprecated, so it is not the source of this machine's own IPv6 connections",
                "to make it the source, add the option preferred_lft forever to the line of the address, unless real servers have it too; preferred_lft 0 ends this hint"))
        .toList();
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
