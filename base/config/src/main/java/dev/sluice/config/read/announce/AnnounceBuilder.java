package dev.sluice.config.read.announce;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.address.Announce.RoutingDaemon;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of the {@code announce} block, collects their values, and builds the {@link
 * Announce} model. The block lists the VIPs that BIRD or FRR advertises to routers.
 *
 * <p>After the load has built the whole configuration, {@link #lint} warns about settings that work
 * badly when several directors serve one VIP.
 */
public final class AnnounceBuilder extends BlockValues {
  /** The capacity of the path in {@code sockaddr_un}, without the terminating NUL. */
  private static final int MAX_SOCKET_PATH_LENGTH = 107;

  public static final KeywordTable<AnnounceBuilder> TABLE = KeywordTable.named("announce");

  static {
    TABLE
        .lines("virtual_ipaddress", "ADDRESS [backup]", AnnounceBuilder::parseAddressLine)
        .since("sluice")
        .meaning(
            "The addresses to announce. If an address is marked backup, routers use this director only while no other director announces that address without the mark.");
  }

  private static final Setting<RoutingDaemon> ROUTING_DAEMON =
      TABLE
          .value(
              "routing_daemon",
              ValueTypes.oneOf(Map.of("bird", RoutingDaemon.BIRD, "frr", RoutingDaemon.FRR)))
          .byDefault(RoutingDaemon.BIRD)
          .absentIsError()
          .since("sluice")
          .meaning(
              "The BGP or OSPF daemon; 'sluice announce-config' prints its part of the"
                  + " configuration.");

  private static final Setting<String> CONTROL_SOCKET =
      TABLE
          .value("control_socket", ValueTypes.text("FILE", MAX_SOCKET_PATH_LENGTH))
          .defaultText("/run/bird/bird.ctl, or /run/frr/bgpd.vty")
          .absentIsError()
          .since("sluice")
          .meaning(
              "Socket on which sluice asks the routing daemon what it exports; it sends no"
                  + " commands.");

  private static final Setting<Duration> HOLD_UP =
      TABLE
          .value("hold_up", ValueTypes.seconds("0", "3600"))
          .byDefault(Duration.ofSeconds(3))
          .absentIsError()
          .since("sluice")
          .meaning(
              "Seconds for which forwarding and quorum must be stable before an address is"
                  + " announced.");

  private static final Setting<Integer> LEASE =
      TABLE
          .value("vip_lease", ValueTypes.integer(3, 3600))
          .byDefault(10)
          .absentIsError()
          .since("sluice")
          .meaning("Seconds after which the kernel removes the addresses of a dead daemon.");

  private static final Setting<Boolean> QUORUM_OF =
      TABLE
          .value("quorum_of", ValueTypes.oneOf(Map.of("any", false, "all", true)))
          .byDefault(false)
          .absentIsError()
          .since("sluice")
          .meaning("Whether one service of an address must have its quorum, or all of them.");

  private final Map<InetAddress, Line> lines = new LinkedHashMap<>();

  private record Line(Announce.Address address, TextSpan at) {}

  public AnnounceBuilder(TextSpan at) {
    super(null, at);
  }

  public Set<InetAddress> addresses() {
    return Set.copyOf(lines.keySet());
  }

  /**
   * Builds the model. Returns null, with a warning, if the block has no address and Kubernetes
   * supplies none.
   *
   * @param forCluster whether the addresses of Kubernetes Services are announced
   */
  public @Nullable Announce build(@Nullable Site site, boolean forCluster, ParseContext context) {
    if (lines.isEmpty() && !forCluster) {
      context
          .diagnostics()
          .lint(
              at,
              "nothing-announced",
              "announce has no address",
              "nothing is announced",
              "virtual_ipaddress { ADDRESS }");
      return null;
    }
    return new Announce(
        lines.values().stream()
            .map(Line::address)
            .map(a -> site != null && site.backup() ? new Announce.Address(a.address(), true) : a)
            .toList(),
        get(ROUTING_DAEMON),
        has(CONTROL_SOCKET) ? Path.of(get(CONTROL_SOCKET)) : get(ROUTING_DAEMON).defaultSocket(),
        get(HOLD_UP),
        get(LEASE),
        get(QUORUM_OF));
  }

  /**
   * Gives a low priority to those addresses of a VRRP instance that are also announced through FRR.
   *
   * <p>If two connected routes lead to one address, FRR redistributes only the one with the lower
   * metric, or else the older one (zebra's rib_choose_best). That must be the route of the
   * announcing device, because the device determines the route class.
   */
  public List<VirtualAddress> deprioritizeAnnounced(List<VirtualAddress> addresses) {
    return addresses.stream()
        .map(a ->
            get(ROUTING_DAEMON) == RoutingDaemon.FRR
                    && lines.containsKey(a.address())
                    && a.prefixLength() == Addresses.width(a.address())
                ? a.withLowPriority()
                : a)
        .toList();
  }

  /**
   * Warns about announced addresses that have no service, and about settings that break connections
   * when routers spread one VIP over several directors.
   */
  public void lint(Configuration configuration, DiagnosticCollector diagnostics) {
    Set<InetAddress> served = new HashSet<>();
    for (VirtualServer service : configuration.virtualServers()) {
      Line line = lines.get(service.address());
      if (line != null && served.add(service.address()) && uses(service, ForwardingMethod.NAT)) {
        diagnostics.lint(
            line.at,
            "announced-nat",
            "virtual_server " + service.key() + " has lb_kind NAT, and its address is announced",
            "a server replies through one director, no matter which one the client used",
            "use lb_kind DR or TUN, or FNAT if connections may end when their director stops ("
                + FullNat.CAVEAT
                + ")");
      }
    }
    // The addresses of services by group or fwmark are defined elsewhere, so the daemon checks
    // those.
    if (configuration.selectedServices().isEmpty()) {
      lines.forEach((address, line) -> {
        if (!served.contains(address)) {
          diagnostics.lint(
              line.at,
              "announced-without-service",
              "no virtual_server has " + Addresses.text(address),
              "it is not announced until one does",
              "correct the address, or add its virtual_server");
        }
      });
    }
    if (configuration.announce() == null || configuration.connectionSync() != null) {
      return;
    }
    lintFullNat(configuration, served, diagnostics);
    if (!configuration.lvs().settings().contains(new LvsSetting("sloppy_tcp", 1))) {
      diagnostics.lint(
          at,
          "announced-connections",
          "addresses are announced with neither sloppy_tcp nor connection_sync",
          "each time a director comes or goes, routers move connections to one that resets them",
          "lb_algo maglev with lvs_settings { sloppy_tcp 1 }, or connection_sync; best both");
    } else if (!configuration.lvs().settings().contains(new LvsSetting("schedule_icmp", 1))) {
      diagnostics.lint(
          at,
          "announced-icmp",
          "addresses are announced with neither schedule_icmp nor connection_sync",
          "routers may send \"too big\" to a director that does not know the connection, and long"
              + " answers to clients with a smaller MTU hang",
          "lvs_settings { schedule_icmp 1 }, or connection_sync");
    }
  }

  /**
   * Warns about full NAT without connection sync. Neither sloppy_tcp nor schedule_icmp helps,
   * because only the connection entry has the local port.
   */
  private void lintFullNat(
      Configuration configuration, Set<InetAddress> served, DiagnosticCollector diagnostics) {
    boolean inGroups = !served.containsAll(lines.keySet());
    if (Stream.concat(
            configuration.virtualServers().stream().filter(s -> lines.containsKey(s.address())),
            configuration.selectedServices().stream().filter(_ -> inGroups).map(s -> s.service()))
        .anyMatch(service -> uses(service, ForwardingMethod.FULLNAT))) {
      diagnostics.lint(
          at,
          "announced-full-nat",
          "an address with lb_kind FNAT is announced without connection_sync",
          "path MTU discovery fails: \"too big\" may reach a director that does not know the"
              + " connection, and long answers to clients with a smaller MTU hang",
          "connection_sync, with a peer line for each director; schedule_icmp does not help");
    }
  }

  private static boolean uses(VirtualServer service, ForwardingMethod method) {
    return service.serversAndTemplates().stream()
        .anyMatch(real -> real.forwarding().method() == method);
  }

  private static void parseAddressLine(AnnounceBuilder b, LineArguments args) {
    ConfigToken word = args.poll();
    if (word == null) {
      return;
    }
    String[] parts = word.text().split("/", 2);
    InetAddress address = AddressLiterals.parse(parts[0]);
    boolean backup = args.take("backup");
    List<ConfigToken> rest = args.takeRemaining();
    if (address == null || !isRoutable(address)) {
      args.invalid(
          word,
          "not-an-address",
          "'" + word.text() + "' cannot be announced to routers",
          "the address of a virtual_server, such as 192.0.2.10");
    } else if (parts.length == 2 && !parts[1].equals(String.valueOf(Addresses.width(address)))) {
      args.invalid(
          word,
          "announced-network",
          "'" + word.text() + "' has a prefix length, but only single addresses are announced",
          "write " + Addresses.text(address));
    } else if (!rest.isEmpty()) {
      args.invalid(
          rest.getFirst(),
          "unknown-value",
          "an announced address has no option '" + rest.getFirst().text() + "'",
          "ADDRESS, or ADDRESS backup");
    } else {
      b.lines.put(address, new Line(new Announce.Address(address, backup), word.at()));
    }
  }

  private static boolean isRoutable(InetAddress address) {
    return !address.isAnyLocalAddress()
        && !address.isMulticastAddress()
        && !address.isLoopbackAddress()
        && !address.isLinkLocalAddress();
  }
}
