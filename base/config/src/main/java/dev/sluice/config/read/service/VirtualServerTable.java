package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.read.check.CheckSettings;
import dev.sluice.config.table.Action;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.Word;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** {@code virtual_server}. */
public final class VirtualServerTable {
  public static final Block<VirtualServerBuilder> TABLE = Block.named("virtual_server");

  private VirtualServerTable() {}

  /** The words behind virtual_server; null when they name nothing. */
  static @Nullable VirtualServerBuilder open(Args args) {
    Word word = args.require("an address, fwmark or group");
    if (word == null) {
      return null;
    }
    VirtualServerBuilder.Head head = null;
    if (word.text().equals("fwmark")) {
      Word number = args.require("a firewall mark");
      Long mark = number == null ? null : Types.integer(args, number, 1, 0xffffffffL);
      head = mark == null ? null : new VirtualServerBuilder.Head.Mark(mark);
    } else if (word.text().equals("group")) {
      Word name = args.require("a virtual_server_group");
      head = name == null ? null : new VirtualServerBuilder.Head.Group(name.text());
    } else {
      InetAddress address = AddressLiterals.host(args, word);
      if (address == null) {
        args.diagnostics()
            .error(
                word.at(),
                "not-an-address",
                "'" + word.text() + "' is not an IP address",
                "the whole virtual_server is skipped",
                "virtual_server ADDRESS PORT, fwmark N, or group NAME");
        args.rest();
        return null;
      }
      Integer port = port(args, "the whole virtual_server is skipped");
      head = port == null ? null : new VirtualServerBuilder.Head.Address(address, port);
    }
    return head == null ? null : new VirtualServerBuilder(head, args.line());
  }

  /** An optional port, where 0 says as much as none; null when it is written and cannot be one. */
  static @Nullable Integer port(Args args, String consequence) {
    Word word = args.poll();
    if (word == null) {
      return 0;
    }
    Long number = Types.beginning(word.text());
    Integer port = number == null || number < 0 || number > 65535 ? null : number.intValue();
    if (port == null || !Types.isNumber(word.text())) {
      args.diagnostics()
          .error(
              word.at(),
              "out-of-range",
              "'" + word.text() + "' is not a port",
              port == null ? consequence : port + " is used",
              port == null ? "a number from 1 to 65535 is expected" : "write " + port);
    }
    return port;
  }

  private static @Nullable RealServerBuilder openReal(VirtualServerBuilder b, Args args) {
    Word word = args.require("an address");
    if (word == null) {
      return null;
    }
    ServerSource.Kind source = SourceLine.KINDS.get(word.text());
    if (source != null && args.context().reader().isFromOutside()) {
      args.context()
          .reader()
          .refuse(
              word.at(),
              "'real_server " + word.text() + "' is only allowed in the configuration file",
              "list each server as real_server ADDRESS PORT");
      return null;
    }
    if (source != null) {
      return SourceLine.open(b, word, source, args);
    }
    InetAddress address = AddressLiterals.host(args, word);
    if (address == null) {
      args.diagnostics()
          .error(
              word.at(),
              "not-an-address",
              "'" + word.text() + "' is not an IP address",
              "the whole real_server is skipped",
              SourceLine.remedy(word.text()));
      args.rest();
      return null;
    }
    Integer port = port(args, "the whole real_server is skipped");
    return port == null
        ? null
        : new RealServerBuilder(args.context().shared(address), port, args.line().kept());
  }

  private static void service() {
    TABLE
        .row("lb_algo", Types.oneOf(Schedulers.BY_NAME), (b, v) -> b.scheduler = v)
        .alias("lvs_sched")
        .standard("wlc")
        .fromOutside()
        .meaning("The scheduler.");
    TABLE
        .rowAt(
            "lb_kind",
            new LbKind(),
            (b, v, a) -> {
              b.method = v.method();
              b.tunnel = v.tunnel();
            })
        .alias("lvs_method")
        .standard("NAT")
        .faultMeans("NAT is used")
        .fromOutside()
        .meaning("The forwarding method.");
    LocalAddresses.rows(TABLE);
    ClientAddresses.rows(TABLE);
    TABLE
        .rowAt(
            "protocol",
            Types.oneOfAnyCase(
                new java.util.TreeMap<>(
                    Map.of("TCP", Protocol.TCP, "UDP", Protocol.UDP, "SCTP", Protocol.SCTP))),
            (b, v, a) -> {
              b.protocol = v;
              b.protocolAt = a.line();
            })
        .standard("UDP")
        .fromOutside()
        .meaning("The transport protocol.");
    TABLE
        .row(
            "persistence_timeout",
            Types.optional(
                Types.map(Types.longInteger(1, 2_678_400), Duration::ofSeconds),
                Duration.ofMinutes(6)),
            (b, v) -> b.persistenceTimeout = v)
        .standard("off")
        .fromOutside()
        .meaning(
            "Seconds for which a client stays with its real server; 360 when no value is given.");
    TABLE
        .rowAt(
            "persistence_granularity",
            Types.samples(
                Types.text("MASK|LENGTH"),
                List.of("255.255.255.0", "1", "128"),
                List.of("0", "129", "x")),
            VirtualServerTable::granularity)
        .standard("one host")
        .fromOutside()
        .meaning("Netmask of the clients that are treated as one for persistence.");
    TABLE
        .row("persistence_engine", Types.text("NAME"), (b, v) -> b.persistenceEngine = v)
        .fromOutside()
        .meaning(
            "sip: a client stays with its server for each call (its Call-ID), over UDP; datagrams"
                + " without a Call-ID are dropped.");
    TABLE
        .rowAt(
            "ops",
            Types.flag(),
            (b, v, a) -> {
              b.ops = true;
              b.opsAt = a.at();
            })
        .fromOutside()
        .meaning("Schedule each UDP packet separately.");
    for (String flag : List.of("flag-1", "flag-2")) {
      TABLE
          .flag(flag, b -> b.schedulerFlags.add(flag))
          .fromOutside()
          .meaning("Flag of the scheduler.");
    }
    for (String scheduler : List.of("sh", "mh")) {
      schedulerFlag(scheduler, "-port");
      schedulerFlag(scheduler, "-fallback");
    }
    TABLE
        .flag("flag-3", b -> b.schedulerFlags.add("flag-3"))
        .notYet()
        .fromOutside()
        .meaning("Flag of the scheduler.");
    TABLE
        .flag("hashed", b -> b.hashed = true)
        .notYet()
        .fromOutside()
        .meaning("Flag of the scheduler.");
    TABLE
        .row(
            "ip_family",
            Types.oneOf(new java.util.TreeMap<>(Map.of("inet", 4, "inet6", 6))),
            (b, v) -> b.family = v)
        .fromOutside()
        .meaning("The family of an fwmark service.");
    MatchLine.row(TABLE);
    TABLE
        .rowAt(
            "ha_suspend",
            Types.flag(),
            (b, v, a) -> {
              b.haSuspend = true;
              b.haSuspendAt = a.at();
            })
        .fromOutside()
        .meaning(
            "Pause checks while no interface except loopback has the address; servers keep"
                + " their state.");
  }

  private static void schedulerFlag(String scheduler, String end) {
    String flag = scheduler + end;
    TABLE
        .rowAt(
            flag,
            Types.flag(),
            (b, v, a) -> {
              b.schedulerFlags.add(flag);
              if (!HASHING.contains(String.valueOf(b.scheduler))) {
                a.diagnostics()
                    .warning(
                        a.at(),
                        "scheduler-flag",
                        flag + " is for lb_algo " + scheduler + ", which is not set above it",
                        "keepalived ignores the line",
                        "write it below 'lb_algo " + scheduler + "', or remove it");
              }
            })
        .fromOutside()
        .meaning("Flag of the scheduler.");
  }

  /** Schedulers with flags of their own names. */
  private static final Set<String> HASHING = Set.of("sh", "mh", "maglev");

  private static void granularity(VirtualServerBuilder b, String text, Args args) {
    InetAddress mask = AddressLiterals.parse(text);
    if (mask != null && mask.getAddress().length == 4) {
      b.persistenceMask = Integer.bitCount(java.nio.ByteBuffer.wrap(mask.getAddress()).getInt());
      return;
    }
    if (text.matches("\\d{1,3}") && Integer.parseInt(text) >= 1 && Integer.parseInt(text) <= 128) {
      b.persistenceMask = Integer.parseInt(text);
      return;
    }
    args.invalid(
        args.words().get(1),
        "not-a-mask",
        "'" + text + "' is not a mask",
        "a dotted mask for IPv4, 255.255.255.0; a length for IPv6, 64");
  }

  private static void quorum() {
    TABLE
        .row("alpha", ANY_WORDS, (b, v) -> b.checkSettings().alpha = true)
        .fromOutside()
        .meaning("Real servers start down until their first success.");
    TABLE
        .row("omega", ANY_WORDS, (b, v) -> b.omega = true)
        .fromOutside()
        .meaning("Also run quorum and real-server scripts on shutdown.");
    TABLE
        .rowAt(
            "quorum",
            Types.longInteger(1, Integer.MAX_VALUE),
            (b, v, a) -> {
              b.quorum = v.intValue();
              b.quorumAt = a.line();
            })
        .standard("1")
        .fromOutside()
        .meaning("The minimum total weight of healthy servers that keeps the service up.");
    TABLE
        .row(
            "hysteresis",
            Types.longInteger(0, Integer.MAX_VALUE),
            (b, v) -> b.hysteresis = v.intValue())
        .standard("0")
        .fromOutside()
        .meaning("Distance from the quorum at which it is lost and regained.");
    TABLE
        .row("quorum_up", Types.command(), (b, v) -> b.quorumUp = v)
        .meaning("Run when the quorum is regained.");
    TABLE
        .row("quorum_down", Types.command(), (b, v) -> b.quorumDown = v)
        .meaning("Run when the quorum is lost.");
    TABLE
        .rowAt(
            "sorry_server",
            Types.address(),
            (b, v, a) -> {
              Integer port = port(a, "the sorry server is ignored");
              if (port != null) {
                b.sorryAddress = v;
                b.sorryPort = port;
                b.sorryAt = a.words().get(1);
              }
            })
        .fromOutside()
        .meaning("ADDRESS [PORT] that takes all traffic while there is no quorum.");
    TABLE
        .rowAt(
            "sorry_server_inhibit",
            Types.flag(),
            (b, v, a) -> {
              b.sorryInhibit = true;
              if (b.sorryAddress == null) {
                a.diagnostics()
                    .warning(
                        a.at(),
                        "no-sorry-server",
                        "there is no sorry_server above this line",
                        "keepalived ignores it",
                        "write it below the line 'sorry_server ADDRESS PORT'");
              }
            })
        .fromOutside()
        .meaning("Weight 0 instead of removal when the sorry server leaves.");
    TABLE
        .rowAt(
            "sorry_server_lvs_method",
            new LbKind(),
            (b, v, a) -> {
              b.sorryMethod = v.method();
              b.sorryTunnel = v.tunnel();
            })
        .standard("lb_kind")
        .faultMeans("lb_kind applies")
        .fromOutside()
        .meaning("The forwarding method for the sorry server.");
  }

  /** keepalived does not look at what follows alpha and omega here. */
  private static final ValueType<Boolean> ANY_WORDS =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "";
        }

        @Override
        public boolean required() {
          return false;
        }

        @Override
        public Boolean read(Args args) {
          return true;
        }
      };

  private static void defaults() {
    TABLE
        .row("weight", Types.longInteger(1, Integer.MAX_VALUE), (b, v) -> b.weight = v.intValue())
        .standard("1")
        .fromOutside()
        .meaning("Weight of real servers that have none of their own.");
    TABLE
        .row("inhibit_on_failure", Types.optionalBool(), (b, v) -> b.inhibitOnFailure = v)
        .standard("off")
        .fromOutside()
        .meaning(
            "A real server that is down stays with weight 0, and keeps established TCP"
                + " connections.");
    CheckSettings.ofVirtualServer(TABLE);
    TABLE
        .row("smtp_alert", Types.optionalBool(), (b, v) -> b.smtpAlert = v)
        .fromOutside()
        .meaning("Mail when a real server changes.");
    TABLE
        .row("snmp_name", Types.text("NAME"), (b, v) -> b.snmpName = v)
        .fromOutside()
        .meaning("Name for SNMP.");
    TABLE
        .row("name", new NameType(), (b, v) -> b.name = v)
        .since("sluice")
        .fromOutside()
        .meaning(
            "Shown beside its address, and accepted in its place. A name selects all services that have it.");
  }

  private static void own() {
    TABLE
        .row("auto_check", Types.optionalBool(), (b, v) -> b.autoCheck = v)
        .since("sluice")
        .standard("on in a cluster")
        .faultMeans("it is off, unless the file has a cluster block")
        .meaning(
            "Real servers that have no check get a TCP_CHECK with half_open, or in a UDP service a UDP_CHECK with advisory.");
    TABLE
        .rowAt(
            "through_vip",
            Types.optionalBool(),
            (b, v, a) -> {
              b.throughVip = v;
              b.throughVipAt = a.at();
            })
        .since("sluice")
        .standard("off")
        .fromOutside()
        .meaning(
            "With lb_kind DR: TCP-based checks connect to the virtual address on each real"
                + " server, as forwarded packets do, which proves that it has the address.");
    TABLE
        .row("slow_start", Types.seconds(), (b, v) -> b.slowStart = v)
        .since("sluice")
        .standard("0")
        .fromOutside()
        .meaning(
            "Seconds over which a recovered server's weight ramps up, in ten steps; not at"
                + " daemon startup.");
    TABLE
        .rowAt("fail_open", FailOpenLine.TYPE, (b, v, a) -> b.failOpen = v)
        .since("sluice")
        .standard("off")
        .fromOutside()
        .meaning(
            "If fewer servers than this are up, all servers get traffic until the second"
                + " number is reached.");
    TABLE
        .rowAt(
            "redispatch",
            Types.optionalBool(),
            (b, v, a) -> {
              b.redispatch = v;
              b.redispatchAt = a.at();
            })
        .since("sluice")
        .standard("on in a cluster")
        .faultMeans("it is off, unless the file has a cluster block")
        .fromOutside()
        .meaning(
            "TCP: a failed handshake goes to another server and triggers the checks. A server"
                + " that fails them is paused until their verdict. Not with lb_algo fo.");
    TABLE
        .row("passive_check", Types.longInteger(0, 1_000_000), (b, v) -> b.passive = v.intValue())
        .since("sluice")
        .standard("0")
        .fromOutside()
        .meaning(
            "Pause a server, whatever its checks say, if it establishes no connection while the"
                + " others would have established this many; 0: never. Not with lb_algo fo.");
  }

  /** Beyond keepalived. */
  private static void ours() {
    timeout("timeout_tcp", "established TCP connection", (b, v) -> b.timeoutTcp = v)
        .alias("establish_timeout", "est_timeout");
    timeout(
        "timeout_tcpfin",
        "TCP connection after a FIN (with NAT a server's; after a client's it is 60 s)",
        (b, v) -> b.timeoutTcpFin = v);
    timeout("timeout_udp", "UDP flow", (b, v) -> b.timeoutUdp = v);
    TABLE
        .row(
            "lost_server",
            Types.oneOf(
                Map.of(
                    "drop",
                    ConnectionLimits.LostServer.DROP,
                    "graceful",
                    ConnectionLimits.LostServer.GRACEFUL,
                    "reset",
                    ConnectionLimits.LostServer.RESET,
                    "reschedule",
                    ConnectionLimits.LostServer.RESCHEDULE)),
            (b, v) -> b.lostServer = v)
        .since("sluice")
        .standard("lvs_settings' expire_nodest_conn")
        .fromOutside()
        .meaning(
            "What happens to connections whose server was removed or died: packets are"
                + " dropped until the entry expires, the client is reset, or another server is"
                + " chosen. graceful, the default in a cluster, resets clients unless their server"
                + " only refuses new connections. With it and by default no client is reset while all servers are down, because"
                + " they may come back.");
    TABLE
        .row(
            "max_new_connections",
            Types.longInteger(1, Integer.MAX_VALUE),
            (b, v) -> b.newConnections = v.intValue())
        .since("sluice")
        .standard("no limit")
        .fromOutside()
        .meaning(
            "Maximum new connections per second; the excess is dropped, and those clients"
                + " retry. Existing connections are not affected.");
    SynProxies.rows(TABLE);
    DrainKeywords.rows(TABLE);
    TABLE
        .row("allow", new Networks(), (b, v) -> b.allow.addAll(v))
        .since("sluice")
        .standard("everybody")
        .fromOutside()
        .meaning("Only clients in these networks may open connections; may be repeated.");
    TABLE
        .row("deny", new Networks(), (b, v) -> b.deny.addAll(v))
        .since("sluice")
        .fromOutside()
        .meaning(
            "Clients in these networks may not open connections; the longest matching"
                + " prefix of allow and deny decides.");
    ClientGroups.rows(TABLE);
  }

  private static Action<VirtualServerBuilder> timeout(
      String keyword, String what, java.util.function.ObjIntConsumer<VirtualServerBuilder> set) {
    return TABLE
        .row(
            keyword, Types.longInteger(1, LvsSettings.MONTH), (b, v) -> set.accept(b, v.intValue()))
        .since("sluice")
        .standard("lvs_settings' " + keyword)
        .fromOutside()
        .meaning("Timeout in seconds for an idle " + what + " of this service.");
  }

  private static void dialects() {
    String alibaba = "a keyword of Alibaba's LVS and DPVS; sluice ignores it, as keepalived does";
    for (String keyword :
        List.of(
            "vip_bind_dev",
            "quic",
            "hash_target",
            "expire_quiescent_conn",
            "bps",
            "limit_proportion",
            "src-range",
            "dst-range",
            "iif",
            "oif",
            "tunnel_group")) {
      TABLE.flag(keyword, b -> {}).dialect(alibaba);
    }
    TABLE
        .row("nat_mask", Types.text("MASK"), (b, v) -> {})
        .dialect("a keyword of keepalived before 2.0, without effect even then: remove the line");
  }

  static {
    service();
    quorum();
    TABLE
        .block(
            "real_server",
            "ADDRESS [PORT]",
            RealServerTable.TABLE,
            VirtualServerTable::openReal,
            (b, child, context) -> b.reals.add(child))
        .fromOutside()
        .meaning(
            "A backend server. To discover servers, write dns NAME [PORT], srv NAME [PORT]"
                + " or file PATH [PORT], optionally followed by nameserver ADDRESS [PORT] and"
                + " interval SECONDS.");
    defaults();
    own();
    ours();
    dialects();
  }
}
