package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.global.ApiSettings;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.diagnose.firewall.AuditedService.Server;
import dev.sluice.diagnose.firewall.Packet.Path;
import dev.sluice.diagnose.firewall.Packet.Phase;
import dev.sluice.diagnose.firewall.Rule.Change;
import dev.sluice.diagnose.firewall.Rule.Effect;
import dev.sluice.diagnose.firewall.Rule.Test;
import dev.sluice.diagnose.host.HostNetworkState;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Works out who the clients of a service can be, and which packets IPVS would handle for them. */
final class ClientPaths {
  /** The sources that no client has. */
  private static final String MARTIANS4 = "0.0.0.0/8 127.0.0.0/8 169.254.0.0/16 224.0.0.0/3";

  private static final String MARTIANS6 = "::/64 fe80::/10 ff00::/8";

  /** The ports of SSH, DHCP, BGP, BFD, connection sync and Cockpit, which are the host's own. */
  private static final Set<Integer> DIRECTOR_PORTS =
      Set.of(22, 68, 179, 546, 3784, 4784, 8848, 8849, 9090);

  private static final Pattern CONTAINER_DEVICE =
      Pattern.compile(
          "docker\\d+|docker_gwbridge|br-\\p{XDigit}{12}|(virbr|cni|podman|cali|lxc|lxd|sluice-).*");

  final Set<Integer> directorPorts = new HashSet<>(DIRECTOR_PORTS);
  private final Firewall firewall;
  private final List<MarkRule> markRules;
  private final HostNetworkState host;
  private final Map<InetAddress, @Nullable String> vipDevices = new LinkedHashMap<>();
  private final Map<InterfaceAddress, String> links = new LinkedHashMap<>();
  private final Set<InetAddress> own = new HashSet<>();

  /** The directors and their containers, by whether they have IPv6. */
  private final Map<Boolean, Ranges> noClients = new HashMap<>();

  private final Map<InetAddress, Optional<String>> routes = new HashMap<>();

  /** What the clients of a service connect to. {@code vip} is the first of the addresses. */
  record Target(
      InetAddress vip, Ranges addresses, Protocol protocol, Ranges ports, Ranges sources) {}

  /**
   * A part of the way of a service's packets.
   *
   * @param server the server that the packets go to or come from, or null for a client's request
   */
  record Leg(Packet packet, Phase phase, @Nullable Server server) {}

  ClientPaths(
      Firewall firewall,
      Configuration configuration,
      List<MarkRule> markRules,
      HostNetworkState host) {
    this.firewall = firewall;
    this.markRules = markRules;
    this.host = host;
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      for (List<VirtualAddress> vips :
          List.of(instance.held().addresses(), instance.held().excludedAddresses())) {
        for (VirtualAddress vip : vips) {
          boolean usual = vip.device() == null || vip.device().equals(instance.interfaceName());
          vipDevices.put(vip.address(), usual ? instance.device() : vip.device());
          exclude(vip.address());
        }
      }
      instance.transport().unicastPeers().forEach(peer -> exclude(peer.address()));
    }
    Cluster cluster = configuration.cluster();
    if (cluster != null) {
      cluster.directors().forEach(director -> exclude(director.address()));
    }
    if (configuration.connectionSync() != null) {
      configuration.connectionSync().peers().forEach(this::exclude);
      directorPorts.add(configuration.connectionSync().port());
    }
    ApiSettings api = configuration.api();
    if (api != null) {
      api.listeners().forEach(listener -> directorPorts.add(listener.port()));
    }
    readInterfaces();
  }

  private void readInterfaces() {
    Map<Integer, String> names = new HashMap<>();
    host.links().forEach(link -> names.put(link.index(), link.name()));
    for (InterfaceAddress address : host.addresses()) {
      String name = names.getOrDefault(address.ifindex(), "lo");
      own.add(address.address());
      exclude(address.address());
      if (CONTAINER_DEVICE.matcher(name).matches() && !vipDevices.containsValue(name)) {
        noClients.merge(!address.ipv4(), network(address), Ranges::or);
      } else if (!name.equals("lo") && !address.address().isLinkLocalAddress()) {
        links.put(address, name);
      }
    }
    // Docker's rules may be there before its bridge. They masquerade what leaves by another way.
    for (Rule rule : firewall.rules(false).toList()) {
      Ranges sources = FirewallMarkRule.selected(rule, Field.SOURCE);
      if (!sources.equals(Ranges.ALL)
          && rule.all(Change.class).anyMatch(change -> change.effect() == Effect.SOURCE_NAT)
          && rule.all(Test.class).anyMatch(test -> avoidsMissingBridge(test, names.values()))) {
        noClients.merge(false, sources, Ranges::or);
      }
    }
  }

  private static boolean avoidsMissingBridge(Test test, Collection<String> existing) {
    if (!test.negated() || test.named() || !test.fields().equals(List.of(Field.OUT_DEVICE))) {
      return false;
    }
    String name = Field.device(test.rows().get().getFirst().getFirst().possible().first());
    return CONTAINER_DEVICE.matcher(name).matches() && !existing.contains(name);
  }

  private void exclude(InetAddress address) {
    noClients.merge(address instanceof Inet6Address, Ranges.of(address), Ranges::or);
  }

  private static Ranges network(InterfaceAddress address) {
    return Ranges.of(address.address(), address.prefixLength());
  }

  static Ranges anyClient(boolean ipv6) {
    return Field.SOURCE
        .of(ipv6 ? "::/0" : "0.0.0.0/0")
        .minus(
            Ranges.union(
                Stream.of((ipv6 ? MARTIANS6 : MARTIANS4).split(" ", -1))
                    .map(Field.SOURCE::of)
                    .toList()));
  }

  /** Returns the possible clients at an interface. Those of another link's network are forged. */
  Ranges clients(boolean ipv6, @Nullable String device) {
    Ranges elsewhere = links.containsValue(device) ? neighbors(ipv6, _ -> true) : Ranges.NONE;
    return anyClient(ipv6)
        .minus(noClients.getOrDefault(ipv6, Ranges.NONE))
        .minus(elsewhere.minus(neighbors(ipv6, name -> name.equals(device))));
  }

  /** Returns the addresses of the networks that are directly connected to some interfaces. */
  Ranges neighbors(boolean ipv6, Predicate<String> devices) {
    return Ranges.union(
        links.entrySet().stream()
            .filter(link -> link.getKey().ipv4() != ipv6 && devices.test(link.getValue()))
            .map(link -> network(link.getKey()))
            .toList());
  }

  /** Returns the interfaces that have an address, except those of containers. */
  List<String> devices() {
    return links.values().stream().distinct().toList();
  }

  /** Returns the interfaces on which clients of a VIP may arrive, the expected one first. */
  List<@Nullable String> devices(InetAddress vip) {
    Stream<String> connected =
        links.entrySet().stream()
            .filter(link -> !network(link.getKey()).and(Ranges.of(vip)).isEmpty())
            .map(Map.Entry::getValue);
    List<@Nullable String> all = new ArrayList<>();
    Stream.of(Stream.ofNullable(vipDevices.get(vip)), connected, devices().stream())
        .flatMap(Function.identity())
        .distinct()
        .forEach(all::add);
    return all.isEmpty() ? Collections.singletonList(null) : all;
  }

  /** Returns whether clients may arrive through a bridge, whose own chains then see them. */
  boolean hasBridge() {
    return host.links().stream()
        .anyMatch(l -> "bridge".equals(l.kind()) && !CONTAINER_DEVICE.matcher(l.name()).matches());
  }

  boolean isLocal(Server server) {
    return own.contains(server.address()) || server.address().isLoopbackAddress();
  }

  /** Returns what the {@code match} lines of a service select, or else the rules for its mark. */
  List<Target> targets(VirtualServer.Key service) {
    if (service.mark() == 0) {
      Ranges ports = service.port() == 0 ? range(Ports.ALL) : Ranges.of(service.port());
      InetAddress vip = service.address();
      return List.of(new Target(vip, Ranges.of(vip), service.protocol(), ports, Ranges.ALL));
    }
    List<Map<Field, Ranges>> selections = matchLines(service);
    if (selections.isEmpty()) {
      selections = FirewallMarkRule.setting(firewall, service).map(ClientPaths::selection).toList();
    }
    var all = new ArrayList<Target>();
    for (Map<Field, Ranges> selection : selections) {
      Function<Field, Ranges> of = field -> selection.getOrDefault(field, Ranges.ALL);
      Ranges ports = of.apply(Field.DESTINATION_PORT).and(range(Ports.ALL));
      addresses(of.apply(Field.DESTINATION), service.ipv6())
          .forEach((vip, addresses) ->
              Stream.of(Protocol.values())
                  .filter(p -> !of.apply(Field.PROTOCOL).and(Ranges.of(p.number())).isEmpty())
                  .forEach(
                      p -> all.add(new Target(vip, addresses, p, ports, of.apply(Field.SOURCE)))));
    }
    return all;
  }

  /** Returns whether the service's {@code match} lines select everything that a rule may mark. */
  boolean matchLinesCover(VirtualServer.Key service, Rule rule) {
    Map<Field, Ranges> marked = selection(rule);
    // The lines differ in one field, as those of a rule with several ports do.
    for (Field varying : marked.keySet()) {
      List<Ranges> covered =
          matchLines(service).stream()
              .filter(line ->
                  line.keySet().stream()
                      .allMatch(f ->
                          f == varying
                              || marked
                                  .getOrDefault(f, Ranges.ALL)
                                  .minus(line.getOrDefault(f, Ranges.ALL))
                                  .isEmpty()))
              .map(line -> line.getOrDefault(varying, Ranges.ALL))
              .toList();
      if (marked.getOrDefault(varying, Ranges.ALL).minus(Ranges.union(covered)).isEmpty()) {
        return true;
      }
    }
    return false;
  }

  private static Map<Field, Ranges> selection(Rule rule) {
    return FirewallMarkRule.FIELDS.stream()
        .collect(Collectors.toMap(field -> field, field -> FirewallMarkRule.selected(rule, field)));
  }

  private List<Map<Field, Ranges>> matchLines(VirtualServer.Key service) {
    return markRules.stream()
        .filter(r -> r.mark() == service.mark() && (r.ipVersion() == 6) == service.ipv6())
        .map(r ->
            Map.of(
                Field.IN_DEVICE, r.device().isEmpty() ? Ranges.ALL : Field.devices(r.device()),
                Field.SOURCE, range(r.source()),
                Field.DESTINATION, range(r.destination()),
                Field.PROTOCOL,
                    r.protocol() == null ? Ranges.ALL : Ranges.of(r.protocol().number()),
                Field.SOURCE_PORT,
                    r.sourcePorts().equals(Ports.ALL) ? Ranges.ALL : range(r.sourcePorts()),
                Field.DESTINATION_PORT,
                    r.destinationPorts().equals(Ports.ALL)
                        ? Ranges.ALL
                        : range(r.destinationPorts())))
        .toList();
  }

  private static Ranges range(@Nullable Prefix prefix) {
    return prefix == null ? Ranges.ALL : Ranges.of(prefix.address(), prefix.bits());
  }

  private static Ranges range(Ports ports) {
    return Ranges.of(Math.max(1, ports.first())).upTo(Ranges.of(ports.last()));
  }

  /** Returns this host's addresses among some destinations one by one, or else all as one. */
  private Map<InetAddress, Ranges> addresses(Ranges destinations, boolean ipv6) {
    Map<InetAddress, Ranges> found = new LinkedHashMap<>();
    Stream.concat(
            vipDevices.keySet().stream(), links.keySet().stream().map(InterfaceAddress::address))
        .filter(a -> a instanceof Inet6Address == ipv6 && !destinations.and(Ranges.of(a)).isEmpty())
        .forEach(address -> found.put(address, Ranges.of(address)));
    return !found.isEmpty() || destinations.isEmpty()
        ? found
        : Map.of(
            InetAddress.ofLiteral(destinations.prefixes(ipv6, 1).getFirst().split("/", 2)[0]),
            destinations);
  }

  /** Returns the clients' requests as they arrive. */
  Leg request(Target target, int port, @Nullable String device, Phase phase) {
    return new Leg(
        Packet.of(
                Path.INPUT,
                target.vip instanceof Inet6Address,
                target.protocol.number(),
                phase,
                Field.SOURCE)
            .with(Field.IN_DEVICE, device)
            .with(Field.DESTINATION, target.addresses)
            .with(Field.DESTINATION_PORT, Ranges.of(port))
            .with(Field.DESTINATION_TYPE, "local"),
        phase,
        null);
  }

  /** Returns the requests as IPVS would send them to a server. */
  Leg toServer(Target target, int port, Server server, Phase phase) {
    boolean ipv6 = target.vip instanceof Inet6Address;
    boolean sameFamily = server.address() instanceof Inet6Address == ipv6;
    Packet packet = Packet.of(Path.OUTPUT, ipv6, target.protocol.number(), phase, Field.SOURCE);
    if (server.method() == ForwardingMethod.TUN) {
      int protocol =
          switch (server.tunnel().type()) {
            case IPIP -> ipv6 ? 41 : 4;
            case GRE -> 47;
            case GUE -> Protocol.UDP.number();
          };
      packet =
          Packet.of(
                  Path.OUTPUT,
                  server.address() instanceof Inet6Address,
                  protocol,
                  Phase.FIRST,
                  Field.UNKNOWN)
              .with(
                  Field.SOURCE,
                  Ranges.union(
                      own.stream()
                          .filter(a ->
                              a instanceof Inet6Address == server.address() instanceof Inet6Address)
                          .map(Ranges::of)
                          .toList()))
              .with(Field.DESTINATION, Ranges.of(server.address()))
              .with(
                  Field.DESTINATION_PORT,
                  protocol == Protocol.UDP.number() ? Ranges.of(server.tunnel().port()) : null)
              .with(Field.DESTINATION_TYPE, "unicast");
    } else if (server.method().translates()) {
      packet =
          packet
              .with(Field.DESTINATION, sameFamily ? Ranges.of(server.address()) : null)
              .with(Field.DESTINATION_PORT, Ranges.of(server.port() == 0 ? port : server.port()))
              .with(Field.DESTINATION_TYPE, "unicast")
              .with(Field.SOURCE_TYPE, "unicast");
    } else {
      packet =
          packet
              .with(Field.DESTINATION, target.addresses)
              .with(Field.DESTINATION_PORT, Ranges.of(port))
              .with(Field.DESTINATION_TYPE, "local")
              .with(Field.SOURCE_TYPE, "unicast");
    }
    return new Leg(
        packet
            .with(Field.OUT_DEVICE, deviceOf(server))
            .with(Field.SERVICE_ADDRESS, target.addresses)
            .with(Field.SERVICE_PORT, Ranges.of(port)),
        phase,
        server);
  }

  /** Returns a NAT server's replies, before or after IPVS has given them the service's address. */
  Leg reply(
      Path path, Target target, int port, @Nullable String device, Server server, Phase phase) {
    boolean before = path.isIncoming();
    return new Leg(
        Packet.of(
                path,
                target.vip instanceof Inet6Address,
                target.protocol.number(),
                phase,
                Field.DESTINATION)
            .with(Field.IN_DEVICE, deviceOf(server))
            .with(Field.OUT_DEVICE, device)
            .with(Field.SOURCE, before ? Ranges.of(server.address()) : target.addresses)
            .with(Field.SOURCE_PORT, Ranges.of(before && server.port() != 0 ? server.port() : port))
            .with(Field.DESTINATION_TYPE, "unicast"),
        phase,
        server);
  }

  private @Nullable String deviceOf(Server server) {
    return routes
        .computeIfAbsent(
            server.address(),
            to -> host.routeInAnyVrf(to).map(route -> host.nameOf(route.outInterface())))
        .orElse(null);
  }
}
