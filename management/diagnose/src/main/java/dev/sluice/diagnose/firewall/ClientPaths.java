package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.global.ApiSettings;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.diagnose.host.HostNetworkState;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Prefix;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Works out who the clients of a service can be, where they arrive, and what they connect to. */
final class ClientPaths {
  /** The sources that no client has. */
  private static final List<String> MARTIANS =
      List.of("0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3", "::/8", "fe80::/10", "ff00::/8");

  /** The ports of SSH, BGP, BFD and connection sync, whose rules are not meant for a service. */
  private static final Set<Integer> DIRECTOR_PORTS = Set.of(22, 179, 3784, 4784, 8848, 8849);

  private static final Pattern CONTAINER_DEVICE =
      Pattern.compile("(docker|br-|virbr|cni|podman|cali|lxc|sluice-).*");
  private static final Pattern PORT_LIST =
      Pattern.compile("(?:dport (?:!= |vmap |\\. [^{@]*)?|--dports? )(\\{[^}]*\\}|[\\d,:-]+)");
  private static final Pattern PORT = Pattern.compile("\\d{1,5}");
  private static final Pattern PORT_IN_ELEMENT = Pattern.compile("(?:^| \\. )(\\d{1,5})(?=$|[ -])");
  private static final int MAX_PORTS = 256;

  private final Firewall firewall;
  private final List<MarkRule> markRules;
  private final Map<InetAddress, @Nullable String> vipDevices = new LinkedHashMap<>();
  private final Map<InterfaceAddress, String> links = new LinkedHashMap<>();
  private final List<InetAddress> peers = new ArrayList<>();
  private final Set<Integer> directorPorts = new HashSet<>(DIRECTOR_PORTS);
  private final Map<Boolean, Ranges> clients = new HashMap<>();
  private @Nullable Set<Integer> namedPorts;

  /** A destination of a service's clients, and the sources that can belong to the service. */
  record Target(InetAddress address, Protocol protocol, int port, Ranges sources) {}

  ClientPaths(
      Firewall firewall,
      Configuration configuration,
      List<MarkRule> markRules,
      HostNetworkState host) {
    this.firewall = firewall;
    this.markRules = markRules;
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      for (List<VirtualAddress> vips :
          List.of(instance.held().addresses(), instance.held().excludedAddresses())) {
        for (VirtualAddress vip : vips) {
          boolean own = vip.device() == null || vip.device().equals(instance.interfaceName());
          vipDevices.put(vip.address(), own ? instance.device() : vip.device());
        }
      }
      instance.transport().unicastPeers().forEach(peer -> peers.add(peer.address()));
    }
    Cluster cluster = configuration.cluster();
    if (cluster != null) {
      cluster.directors().forEach(director -> peers.add(director.address()));
    }
    if (configuration.connectionSync() != null) {
      peers.addAll(configuration.connectionSync().peers());
    }
    ApiSettings api = configuration.api();
    if (api != null) {
      api.listeners().forEach(listener -> directorPorts.add(listener.port()));
    }
    Map<Integer, String> names = new HashMap<>();
    host.links().forEach(link -> names.put(link.index(), link.name()));
    for (InterfaceAddress address : host.addresses()) {
      String name = names.getOrDefault(address.ifindex(), "lo");
      if (!name.equals("lo")
          && !CONTAINER_DEVICE.matcher(name).matches()
          && !address.address().isLinkLocalAddress()) {
        links.put(address, name);
      }
    }
  }

  /** Returns all possible clients of one IP version, which the directors are not. */
  Ranges clients(boolean ipv6) {
    return clients.computeIfAbsent(
        ipv6,
        _ -> {
          Stream<String> directors =
              Stream.concat(peers.stream(), links.keySet().stream().map(InterfaceAddress::address))
                  .map(Addresses::text);
          List<Ranges> excluded =
              Stream.concat(MARTIANS.stream(), directors)
                  .map(text -> Objects.requireNonNullElse(Ranges.parse(text, ipv6), Ranges.NONE))
                  .toList();
          return Ranges.of(InetAddress.ofLiteral(ipv6 ? "::" : "0.0.0.0"), 0)
              .minus(Ranges.union(excluded));
        });
  }

  /** Returns the addresses of the directly connected networks. */
  Ranges neighbors(boolean ipv6) {
    return Ranges.union(
        links.keySet().stream()
            .filter(a -> a.ipv4() != ipv6)
            .map(a -> Ranges.of(a.address(), a.prefixLength()))
            .toList());
  }

  /** Returns the interface on which the clients of a VIP are expected, or null if it is unknown. */
  @Nullable String device(InetAddress vip) {
    String configured = vipDevices.get(vip);
    if (configured != null) {
      return configured;
    }
    for (Map.Entry<InterfaceAddress, String> link : links.entrySet()) {
      if (new Prefix(link.getKey().address(), link.getKey().prefixLength()).contains(vip)) {
        return link.getValue();
      }
    }
    return devices().size() == 1 ? devices().getFirst() : null;
  }

  /** Returns the interfaces that have an address, except those of containers. */
  List<String> devices() {
    return links.values().stream().distinct().toList();
  }

  /**
   * Returns what the clients of a service connect to. A range of ports is represented by the ports
   * that the firewall names, and by one other port.
   */
  List<Target> targets(VirtualServer.Key service) {
    var all = new ArrayList<Target>();
    if (service.mark() == 0) {
      int last = service.port() == 0 ? 65_535 : service.port();
      for (int port : ports(service.port(), last)) {
        all.add(new Target(service.address(), service.protocol(), port, Ranges.ALL));
      }
      return all;
    }
    for (MarkRule rule : markRulesOf(service)) {
      Prefix source = rule.source();
      Ranges sources = source == null ? Ranges.ALL : Ranges.of(source.address(), source.bits());
      Protocol only = rule.protocol();
      for (InetAddress address : addresses(rule.destination(), service.ipv6())) {
        for (Protocol protocol :
            only == null ? List.of(Protocol.TCP, Protocol.UDP) : List.of(only)) {
          for (int port : ports(rule.destinationPorts().first(), rule.destinationPorts().last())) {
            all.add(new Target(address, protocol, port, sources));
          }
        }
      }
    }
    return all;
  }

  /** Returns the service's {@code match} lines, or else the firewall's rules that set its mark. */
  private List<MarkRule> markRulesOf(VirtualServer.Key service) {
    List<MarkRule> configured =
        markRules.stream()
            .filter(r -> r.mark() == service.mark() && (r.ipVersion() == 6) == service.ipv6())
            .toList();
    return !configured.isEmpty()
        ? configured
        : firewall.rules().stream()
            .flatMap(rule -> FirewallMarkRule.of(rule).stream())
            .filter(rule -> rule.mark() == service.mark())
            .flatMap(rule -> rule.toMarkRules(service.ipv6()).stream())
            .toList();
  }

  private List<InetAddress> addresses(@Nullable Prefix destination, boolean ipv6) {
    List<InetAddress> vips =
        vipDevices.keySet().stream()
            .filter(vip -> vip instanceof Inet6Address == ipv6)
            .filter(vip -> destination == null || destination.contains(vip))
            .toList();
    if (!vips.isEmpty()) {
      return vips;
    }
    return List.of(
        destination != null
            ? destination.address()
            : InetAddress.ofLiteral(ipv6 ? "::" : "0.0.0.0"));
  }

  private List<Integer> ports(int first, int last) {
    if (first == last) {
      return List.of(first);
    }
    Stream<Integer> named =
        namedPorts().stream().filter(p -> first <= p && p <= last && !directorPorts.contains(p));
    return Stream.concat(named.limit(MAX_PORTS), Stream.of(last)).distinct().toList();
  }

  private Set<Integer> namedPorts() {
    if (namedPorts == null) {
      Set<Integer> found = new LinkedHashSet<>();
      for (String line : firewall.lines().toList()) {
        for (Matcher list = PORT_LIST.matcher(line); list.find(); ) {
          PORT.matcher(list.group(1)).results().forEach(p -> found.add(Integer.valueOf(p.group())));
        }
      }
      firewall.listings().stream()
          .flatMap(RuleListing::setElements)
          .flatMap(element -> PORT_IN_ELEMENT.matcher(element).results())
          .forEach(port -> found.add(Integer.valueOf(port.group(1))));
      namedPorts = found;
    }
    return namedPorts;
  }
}
