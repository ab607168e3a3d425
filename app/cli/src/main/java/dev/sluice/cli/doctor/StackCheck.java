package dev.sluice.cli.doctor;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.machine.Kernel;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.LinkStack;
import dev.sluice.lvs.Permanent;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the eBPF plane cannot do with VLANs, bonds, bridges and VRFs. */
final class StackCheck {
  private static final String DEFAULT_VRF = "default";

  private final LinkStack stack;
  private final List<Finding> findings = new ArrayList<>();
  private final Map<InetAddress, Set<String>> vrfsOfAddress = new HashMap<>();

  private StackCheck(LinkStack stack) {
    this.stack = stack;
  }

  /** Judges the interfaces of this namespace. */
  static List<Finding> examine(
      Kernel kernel, @Nullable Configuration configuration, List<ForwardedService> services) {
    var stack = new LinkStack(kernel.links());
    var check = new StackCheck(stack);
    stack.links().forEach(check::vlan);
    if (configuration != null) {
      configuration.lvs().nativeXdp().forEach(name -> stack.link(name).ifPresent(check::nativeXdp));
      if (stack.links().stream().anyMatch(link -> link.vrfTable() != 0)) {
        kernel.addresses().forEach(a -> check.place(a.address(), kernel.nameOf(a.ifindex())));
        check.vrfs(configuration, services);
      }
    }
    return check.findings;
  }

  private void vlan(Link link) {
    Link.Vlan vlan = link.vlan();
    if (vlan != null && !vlan.reordersHeader()) {
      findings.add(
          Finding.warn(
              link.name(),
              "reorder_hdr is off: frames keep their tags, and are not forwarded",
              Permanent.network("ip link set " + link.name() + " type vlan reorder_hdr on")));
    }
  }

  private void nativeXdp(Link link) {
    Link receiver = stack.receiver(link).orElse(link);
    if (stack.hasMembers(receiver) || link.vlan() != null) {
      findings.add(
          Finding.warn(
              link.name(),
              "native_xdp has no effect: VLANs, bonds, bridges and their members use tc",
              "remove " + link.name() + " from native_xdp"));
    }
  }

  private void checksInVrf(VirtualServer service) {
    if (service.realServers().stream()
        .flatMap(server -> server.checkers().stream())
        .flatMap(StackCheck::connections)
        .anyMatch(to -> to.bindInterface() == null)) {
      findings.add(
          Finding.warn(
              "vrf",
              service.key() + " is in a VRF, but its health checks use the default VRF",
              "give each check 'bind_if' with the VRF's name"));
    }
  }

  private static Stream<Checker.Connection> connections(Checker check) {
    return switch (check) {
      case Checker.Tcp c -> Stream.of(c.connection());
      case Checker.Http c -> Stream.of(c.connection());
      case Checker.Greeting c -> Stream.of(c.connection());
      case Checker.Dns c -> Stream.of(c.connection());
      case Checker.Udp c -> Stream.of(c.connection());
      case Checker.Ping c -> Stream.of(c.connection());
      case Checker.Agent c -> Stream.of(c.connection());
      case Checker.Smtp c -> c.hosts().stream();
      case Checker.FileValue _, Checker.Misc _ -> Stream.empty();
    };
  }

  private void place(InetAddress address, @Nullable String device) {
    String vrf =
        stack
            .link(Objects.requireNonNullElse(device, ""))
            .flatMap(stack::vrf)
            .map(Link::name)
            .orElse(DEFAULT_VRF);
    vrfsOfAddress.computeIfAbsent(address, _ -> new TreeSet<>()).add(vrf);
  }

  private void vrfs(Configuration configuration, List<ForwardedService> services) {
    for (var instance : configuration.vrrpInstances()) {
      Stream.concat(
              instance.held().addresses().stream(), instance.held().excludedAddresses().stream())
          .forEach(
              a -> place(a.address(), a.device() == null ? instance.interfaceName() : a.device()));
    }
    Map<InetAddress, Set<String>> used = new LinkedHashMap<>();
    for (VirtualServer service : configuration.virtualServers()) {
      Set<String> vrfs = vrfsOfAddress.getOrDefault(service.address(), Set.of(DEFAULT_VRF));
      Stream.concat(
              Stream.of(service.address()), service.realServers().stream().map(r -> r.address()))
          .forEach(address -> used.computeIfAbsent(address, _ -> new TreeSet<>()).addAll(vrfs));
    }
    configuration.virtualServers().stream()
        .filter(s ->
            !vrfsOfAddress.getOrDefault(s.address(), Set.of(DEFAULT_VRF)).contains(DEFAULT_VRF))
        .forEach(this::checksInVrf);
    used.forEach((address, vrfs) -> {
      if (vrfs.size() > 1) {
        findings.add(
            Finding.fail(
                "vrf",
                "%s is used in the VRFs %s, but sluice has one table of services and servers"
                    .formatted(Addresses.text(address), String.join(" and ", vrfs)),
                "use different addresses, or a network namespace with its own daemon for each"));
      }
    });
    if (services.stream().anyMatch(s -> s.key().mark() != 0)) {
      findings.add(
          Finding.warn(
              "vrf",
              "the servers of firewall-mark services are looked up in the default VRF",
              "if they are in another one: ip route add SUBNET dev INTERFACE"));
    }
  }
}
