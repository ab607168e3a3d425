package dev.sluice.config.read.global;

import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.GlobalDefs.FlushOnStop;
import dev.sluice.config.model.global.GlobalDefs.SyncDaemon;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code global_defs} that apply to all virtual servers, and builds their
 * model. They include the choice of the data plane, connection timeouts and the IPVS sync daemon.
 */
public final class GlobalLvsKeywords {
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  public static final Setting<PlaneWish> LVS_PLANE =
      KEYWORDS
          .value(
              "lvs_plane",
              ValueTypes.oneOf(
                  Map.of("auto", PlaneWish.AUTO, "xdp", PlaneWish.XDP, "ipvs", PlaneWish.IPVS)))
          .byDefault(PlaneWish.AUTO)
          .since("sluice")
          .meaning("The data plane: sluice's eBPF programs (xdp) or the kernel's IPVS.");

  private static final Setting<GlobalDefs.Timeouts> LVS_TIMEOUTS =
      KEYWORDS
          .value(
              "lvs_timeouts",
              ValueTypes.withExamples(
                  ValueTypes.text("tcp N tcpfin N udp N"),
                  List.of("tcp 900 tcpfin 0 udp 2678400"),
                  List.of("tcp x", "tcp 2678401", "icmp 5")),
              GlobalLvsKeywords::parseTimeouts)
          .byDefault(new GlobalDefs.Timeouts(/* tcp= */ null, /* tcpFin= */ null, /* udp= */ null))
          .defaultText("as in lvs_settings")
          .absentIsError()
          .meaning(
              "Idle timeouts of connections, in seconds; timeout_tcp and similar lines in"
                  + " lvs_settings take precedence.");

  private static final Setting<Boolean> LVS_FLUSH =
      KEYWORDS
          .flag("lvs_flush")
          .meaning(
              "At a start, drop the services that were added with ipvsadm before, unless the"
                  + " daemon adopts the plane that forwards them. Other programs' IPVS entries stay.");

  private static final Setting<FlushOnStop> LVS_FLUSH_ON_STOP =
      KEYWORDS
          .value(
              "lvs_flush_on_stop",
              ValueTypes.optional(
                  ValueTypes.oneOf(Map.of("VS", FlushOnStop.VIRTUAL_SERVERS)), FlushOnStop.ALL))
          .byDefault(FlushOnStop.NO)
          .defaultText("off")
          .alias("lvs_flush_onstop")
          .meaning(
              "When the daemon stops, do not report individual real servers as down, even with omega. Also forget the services that were added with ipvsadm. Every stop ends the forwarding, with or without VS, unless --keep-plane is given. Other programs' IPVS entries stay.");

  public static final Setting<SyncLine> LVS_SYNC_DAEMON =
      KEYWORDS
          .value(
              "lvs_sync_daemon",
              ValueTypes.text(
                  "INTERFACE [[inst] VRRP] [id N] [maxlen N] [port N] [ttl N] [group G]"),
              GlobalLvsKeywords::parseSyncDaemon)
          .absentIsError()
          .meaning(
              "Share connections with the kernel's IPVS sync protocol, for pairs in which a"
                  + " director runs keepalived. Between two sluice directors use connection_sync.");

  static {
    KEYWORDS
        .value("nftables_ipvs", ValueTypes.optional(ValueTypes.text("TABLE"), "keepalived_ipvs"))
        .defaultText("keepalived_ipvs")
        .noEffect()
        .meaning("Table of the marks for groups with ranges; sluice serves groups without marks.");
    KEYWORDS
        .value("nftables_ipvs_priority", ValueTypes.integer(Integer.MIN_VALUE, Integer.MAX_VALUE))
        .byDefault(-1)
        .noEffect()
        .meaning("Priority of the chains of nftables_ipvs, which sluice does not need.");
    KEYWORDS
        .value("nftables_ipvs_start_fwmark", ValueTypes.longInteger(1, 0xffffffffL))
        .byDefault(1000L)
        .noEffect()
        .meaning("First of the marks of nftables_ipvs, which sluice does not need.");
  }

  private static final Setting<Boolean> RS_INIT_NOTIFIES =
      KEYWORDS
          .value("rs_init_notifies", ValueTypes.optionalBool())
          .byDefault(false)
          .meaning("Notify the initial state of real servers.");

  private static final Setting<Duration> SNMP_VS_STATS_UPDATE_INTERVAL =
      KEYWORDS
          .value("snmp_vs_stats_update_interval", ValueTypes.seconds("0.001", "30"))
          .byDefault(Duration.ofSeconds(5))
          .since("2.3")
          .meaning("Seconds for which the SNMP counters of virtual servers are cached.");

  private static final Setting<Duration> SNMP_RS_STATS_UPDATE_INTERVAL =
      KEYWORDS
          .value("snmp_rs_stats_update_interval", ValueTypes.seconds("0.001", "30"))
          .byDefault(Duration.ofSeconds(5))
          .since("2.3")
          .meaning("Seconds for which the SNMP counters of real servers are cached.");

  /**
   * A parsed {@code lvs_sync_daemon} line.
   *
   * @param instance the token that names the VRRP instance, for diagnostics, or null if the line
   *     names none
   */
  public record SyncLine(SyncDaemon daemon, @Nullable ConfigToken instance) {}

  private GlobalLvsKeywords() {}

  static GlobalDefs.Lvs build(ParsedValues global) {
    SyncLine sync = global.find(LVS_SYNC_DAEMON);
    return new GlobalDefs.Lvs(
        global.get(LVS_PLANE),
        global.get(LVS_TIMEOUTS),
        global.get(LVS_FLUSH),
        global.get(LVS_FLUSH_ON_STOP),
        sync == null ? null : sync.daemon(),
        global.get(RS_INIT_NOTIFIES),
        global.get(SNMP_VS_STATS_UPDATE_INTERVAL),
        global.get(SNMP_RS_STATS_UPDATE_INTERVAL));
  }

  /**
   * Parses an {@code lvs_timeouts} line. Timeouts that the line does not name keep their previous
   * values.
   */
  private static GlobalDefs.Timeouts parseTimeouts(
      ParsedValues global, String first, LineArguments args) {
    GlobalDefs.Timeouts before = global.get(LVS_TIMEOUTS);
    Duration tcp = before.tcp();
    Duration tcpFin = before.tcpFin();
    Duration udp = before.udp();
    List<ConfigToken> words = args.tokens();
    args.takeRemaining();
    for (int i = 1; i < words.size(); i += 2) {
      ConfigToken name = words.get(i);
      if (i + 1 >= words.size()) {
        args.missing("seconds behind " + name.text());
        break;
      }
      // The maximum is 31 days.
      Long seconds = ValueTypes.integer(args, words.get(i + 1), 0, 2_678_400);
      if (seconds == null) {
        continue;
      }
      Duration time = Duration.ofSeconds(seconds);
      switch (name.text()) {
        case "tcp" -> tcp = time;
        case "tcpfin" -> tcpFin = time;
        case "udp" -> udp = time;
        default ->
            args.invalid(
                name,
                "unknown-option",
                "lvs_timeouts does not know '" + name.text() + "'",
                "tcp, tcpfin, udp");
      }
    }
    return new GlobalDefs.Timeouts(tcp, tcpFin, udp);
  }

  private static SyncLine parseSyncDaemon(ParsedValues global, String device, LineArguments args) {
    ConfigToken instance = null;
    Integer id = null;
    int length = 0;
    int port = 8848;
    int ttl = 1;
    InetAddress group = null;
    ConfigToken word;
    while ((word = args.poll()) != null) {
      switch (word.text()) {
        case "inst" -> instance = args.require("a vrrp_instance");
        case "id" -> id = number(args, 0, 255, id);
        case "maxlen" -> length = number(args, 1, 65507, length);
        case "port" -> port = number(args, 1, 65535, port);
        case "ttl" -> ttl = number(args, 1, 255, ttl);
        case "group" -> {
          ConfigToken address = args.require("a multicast address");
          InetAddress parsed = address == null ? null : AddressLiterals.host(args, address);
          if (address != null && (parsed == null || !parsed.isMulticastAddress())) {
            args.invalid(
                address,
                "not-multicast",
                "'" + address.text() + "' is not a multicast address",
                "");
          } else {
            group = parsed;
          }
        }
        default -> {
          if (instance == null) {
            instance = word;
          } else if (id == null && ValueTypes.isNumber(word.text())) {
            id = syncId(args, word);
          } else {
            args.invalid(
                word,
                "unknown-option",
                "lvs_sync_daemon does not know '" + word.text() + "'",
                "id, maxlen, port, ttl, group");
          }
        }
      }
    }
    String name = instance == null ? null : instance.text();
    return new SyncLine(new SyncDaemon(device, name, id, length, port, ttl, group), instance);
  }

  /**
   * Parses a sync ID without the word {@code id}, the syntax of keepalived before 1.2.20: {@code
   * lvs_sync_daemon eth0 VI_1 5}.
   */
  private static @Nullable Integer syncId(LineArguments args, ConfigToken word) {
    args.diagnostics()
        .warning(
            word.at(),
            "deprecated",
            "a bare number is the deprecated way to give the id",
            "it is accepted",
            "id " + word.text());
    Long value = ValueTypes.integer(args, word, 0, 255);
    return value == null ? null : value.intValue();
  }

  private static int number(LineArguments args, int min, int max, @Nullable Integer otherwise) {
    ConfigToken word = args.require("a number " + min + ".." + max);
    Long value = word == null ? null : ValueTypes.integer(args, word, min, max);
    return value != null ? value.intValue() : otherwise == null ? 0 : otherwise;
  }
}
