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
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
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

/** {@code announce} while it is read, its table, and its warnings. */
public final class AnnounceBuilder extends BlockValues {
  /** The room for a path in {@code sockaddr_un}, without its NUL. */
  private static final int LONGEST_SOCKET = 107;

  public static final Block<AnnounceBuilder> TABLE = Block.named("announce");

  static {
    TABLE
        .lines("virtual_ipaddress", "ADDRESS [backup]", AnnounceBuilder::address)
        .since("sluice")
        .meaning(
            "The addresses to announce. If an address is marked backup, routers use this director only while no other director announces that address without the mark.");
  }

  private static final Setting<RoutingDaemon> ROUTING_DAEMON =
      TABLE
          .value(
              "routing_daemon",
              Types.oneOf(Map.of("bird", RoutingDaemon.BIRD, "frr", RoutingDaemon.FRR)))
          .byDefault(RoutingDaemon.BIRD)
          .absentIsError()
          .since("sluice")
          .meaning(
              "The BGP or OSPF daemon; 'sluice announce-config' prints its part of the"
                  + " configuration.");

  private static final Setting<String> CONTROL_SOCKET =
      TABLE
          .value("control_socket", Types.text("FILE", LONGEST_SOCKET))
          .standard("/run/bird/bird.ctl, or /run/frr/bgpd.vty")
          .absentIsError()
          .since("sluice")
          .meaning(
              "Socket on which sluice asks the routing daemon what it exports; it sends no"
                  + " commands.");

  private static final Setting<Duration> HOLD_UP =
      TABLE
          .value("hold_up", Types.seconds("0", "3600"))
          .byDefault(Duration.ofSeconds(3))
          .absentIsError()
          .since("sluice")
          .meaning(
              "Seconds for which forwarding and quorum must be stable before an address is"
                  + " announced.");

  private static final Setting<Integer> LEASE =
      TABLE
          .value("vip_lease", Types.integer(3, 3600))
          .byDefault(10)
          .absentIsError()
          .since("sluice")
          .meaning("Seconds after which the kernel removes the addresses of a dead daemon.");

  private static final Setting<Boolean> QUORUM_OF =
      TABLE
          .value("quorum_of", Types.oneOf(Map.of("any", false, "all", true)))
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

  /** What it says; null, with a warning, when it has no address and no cluster brings any. */
  public @Nullable Announce build(@Nullable Site site, boolean forCluster, Context context) {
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
        has(CONTROL_SOCKET) ? Path.of(get(CONTROL_SOCKET)) : get(ROUTING_DAEMON).usualSocket(),
        get(HOLD_UP),
        get(LEASE),
        get(QUORUM_OF));
  }

  /**
   * Prepares the addresses of a VRRP instance for being announced, too. Of two connected routes to
   * one address FRR redistributes one: that with the lower metric, else the older one (zebra's
   * rib_choose_best). It has to be that of the announcing device, which says the class.
   */
  public List<VirtualAddress> besideAnnounced(List<VirtualAddress> addresses) {
    return addresses.stream()
        .map(a ->
            get(ROUTING_DAEMON) == RoutingDaemon.FRR
                    && lines.containsKey(a.address())
                    && a.prefixLength() == Addresses.width(a.address())
                ? a.withLowPriority()
                : a)
        .toList();
  }

  /** Warns of what the rest of the file means for these addresses. */
  public void lint(Configuration in, Diagnostics diagnostics) {
    Set<InetAddress> served = new HashSet<>();
    for (VirtualServer service : in.virtualServers()) {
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
    // Groups and marks have their addresses elsewhere: the daemon judges those.
    if (in.selectedServices().isEmpty()) {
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
    if (in.announce() == null || in.connectionSync() != null) {
      return;
    }
    lintFullNat(in, served, diagnostics);
    if (!in.lvs().settings().contains(new LvsSetting("sloppy_tcp", 1))) {
      diagnostics.lint(
          at,
          "announced-connections",
          "addresses are announced with neither sloppy_tcp nor connection_sync",
          "each time a director comes or goes, routers move connections to one that resets them",
          "lb_algo maglev with lvs_settings { sloppy_tcp 1 }, or connection_sync; best both");
    } else if (!in.lvs().settings().contains(new LvsSetting("schedule_icmp", 1))) {
      diagnostics.lint(
          at,
          "announced-icmp",
          "addresses are announced with neither schedule_icmp nor connection_sync",
          "routers may send \"too big\" to a director that does not know the connection, and long"
              + " answers to clients with a smaller MTU hang",
          "lvs_settings { schedule_icmp 1 }, or connection_sync");
    }
  }

  /** Neither sloppy_tcp nor schedule_icmp helps: only the connection has the local port. */
  private void lintFullNat(Configuration in, Set<InetAddress> served, Diagnostics diagnostics) {
    boolean inGroups = !served.containsAll(lines.keySet());
    if (Stream.concat(
            in.virtualServers().stream().filter(s -> lines.containsKey(s.address())),
            in.selectedServices().stream().filter(_ -> inGroups).map(s -> s.service()))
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
    return service.writtenServers().stream().anyMatch(real -> real.forwarding().method() == method);
  }

  private static void address(AnnounceBuilder b, Args args) {
    Word word = args.poll();
    if (word == null) {
      return;
    }
    String[] parts = word.text().split("/", 2);
    InetAddress address = AddressLiterals.parse(parts[0]);
    boolean backup = args.take("backup");
    List<Word> rest = args.rest();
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
