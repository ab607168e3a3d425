package dev.sluice.cli.doctor;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.host.HostNetworkState;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.InterfaceTopology;
import dev.sluice.linux.netlink.Link;
import dev.sluice.lvs.PersistentFixCommands;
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

/**
 * The check of {@code sluice doctor} for stacked network devices: VLANs, bonds, bridges and VRFs.
 * It reports setups that the eBPF data plane cannot handle, such as native XDP on a VLAN, or one
 * address that is used in two VRFs. {@link HostDoctor} calls it.
 */
final class StackedDeviceCheck {
  private static final String DEFAULT_VRF = "default";

  private final InterfaceTopology stack;
  private final List<DoctorFinding> findings = new ArrayList<>();
  private final Map<InetAddress, Set<String>> vrfsOfAddress = new HashMap<>();

  private StackedDeviceCheck(InterfaceTopology stack) {
    this.stack = stack;
  }

  /** Evaluates the interfaces of this network namespace. */
  static List<DoctorFinding> examine(
      HostNetworkState kernel,
      @Nullable Configuration configuration,
      List<ForwardedService> services) {
    var stack = new InterfaceTopology(kernel.links());
    var check = new StackedDeviceCheck(stack);
    stack.links().forEach(check::checkVlan);
    if (configuration != null) {
      configuration
          .lvs()
          .nativeXdp()
          .forEach(name -> stack.link(name).ifPresent(check::checkNativeXdp));
      if (stack.links().stream().anyMatch(link -> link.vrfTable() != 0)) {
        kernel.addresses().forEach(a -> check.recordVrf(a.address(), kernel.nameOf(a.ifindex())));
        check.checkVrfs(configuration, services);
      }
    }
    return check.findings;
  }

  private void checkVlan(Link link) {
    Link.Vlan vlan = link.vlan();
    if (vlan != null && !vlan.reordersHeader()) {
      findings.add(
          DoctorFinding.warn(
              link.name(),
              "reorder_hdr is off: frames keep their tags, and are not forwarded",
              PersistentFixCommands.network(
                  "ip link set " + link.name() + " type vlan reorder_hdr on")));
    }
  }

  private void checkNativeXdp(Link link) {
    Link receiver = stack.receiver(link).orElse(link);
    if (stack.hasMembers(receiver) || link.vlan() != null) {
      findings.add(
          DoctorFinding.warn(
              link.name(),
              "native_xdp has no effect: VLANs, bonds, bridges and their members use tc",
              "remove " + link.name() + " from native_xdp"));
    }
  }

  private void checkHealthCheckVrf(VirtualServer service) {
    if (service.realServers().stream()
        .flatMap(server -> server.checkers().stream())
        .flatMap(StackedDeviceCheck::connections)
        .anyMatch(to -> to.bindInterface() == null)) {
      findings.add(
          DoctorFinding.warn(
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

  private void recordVrf(InetAddress address, @Nullable String device) {
    String vrf =
        stack
            .link(Objects.requireNonNullElse(device, ""))
            .flatMap(stack::vrf)
            .map(Link::name)
            .orElse(DEFAULT_VRF);
    vrfsOfAddress.computeIfAbsent(address, _ -> new TreeSet<>()).add(vrf);
  }

  private void checkVrfs(Configuration configuration, List<ForwardedService> services) {
    for (var instance : configuration.vrrpInstances()) {
      Stream.concat(
              instance.held().addresses().stream(), instance.held().excludedAddresses().stream())
          .forEach(a ->
              recordVrf(a.address(), a.device() == null ? instance.interfaceName() : a.device()));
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
        .forEach(this::checkHealthCheckVrf);
    used.forEach((address, vrfs) -> {
      if (vrfs.size() > 1) {
        findings.add(
            DoctorFinding.fail(
                "vrf",
                "%s is used in the VRFs %s, but sluice has one table of services and servers"
                    .formatted(Addresses.text(address), String.join(" and ", vrfs)),
                "use different addresses, or a network namespace with its own daemon for each"));
      }
    });
    if (services.stream().anyMatch(s -> s.key().mark() != 0)) {
      findings.add(
          DoctorFinding.warn(
              "vrf",
              "the servers of firewall-mark services are looked up in the default VRF",
              "if they are in another one: ip route add SUBNET dev INTERFACE"));
    }
  }
}
