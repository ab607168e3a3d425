package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.ServiceKeywords.LB_ALGO;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** {@code virtual_server}: persistence, and the flags of its scheduler. */
final class SchedulingKeywords {
  /** Schedulers with flags of their own names. */
  private static final Set<String> HASHING = Set.of("sh", "mh", "maglev");

  static final Block<Values> ROWS = Block.part();

  static final Setting<Duration> PERSISTENCE_TIMEOUT =
      ROWS.value(
              "persistence_timeout",
              Types.optional(
                  Types.map(Types.integer(1, 2_678_400), Duration::ofSeconds),
                  Duration.ofMinutes(6)))
          .byDefault(Duration.ZERO)
          .standard("off")
          .fromOutside()
          .meaning(
              "Seconds for which a client stays with its real server; 360 when no value is given.");

  private static final Setting<Integer> PERSISTENCE_GRANULARITY =
      ROWS.value(
              "persistence_granularity",
              Types.samples(
                  Types.text("MASK|LENGTH"),
                  List.of("255.255.255.0", "1", "128"),
                  List.of("0", "129", "x")),
              SchedulingKeywords::prefixLength)
          .byDefault(0)
          .standard("one host")
          .fromOutside()
          .meaning("Netmask of the clients that are treated as one for persistence.");

  static final Setting<String> PERSISTENCE_ENGINE =
      ROWS.value("persistence_engine", Types.text("NAME"))
          .fromOutside()
          .meaning(
              "sip: a client stays with its server for each call (its Call-ID), over UDP; datagrams"
                  + " without a Call-ID are dropped.");

  static final Setting<Boolean> OPS =
      ROWS.flag("ops").fromOutside().meaning("Schedule each UDP packet separately.");

  /** Each flag adds its name to this row. */
  static final Setting<String> SCHEDULER_FLAGS = flag("flag-1");

  static {
    flag("flag-2").sameAs(SCHEDULER_FLAGS);
    for (String flag : List.of("sh-port", "sh-fallback", "mh-port", "mh-fallback")) {
      ROWS.value(flag, Types.flag(flag), SchedulingKeywords::namedFlag)
          .sameAs(SCHEDULER_FLAGS)
          .fromOutside()
          .meaning("Flag of the scheduler.");
    }
    flag("flag-3").sameAs(SCHEDULER_FLAGS).noEffect().meaning("A flag that no scheduler reads.");
  }

  private static final Setting<Boolean> HASHED =
      ROWS.flag("hashed")
          .noEffect()
          .fromOutside()
          .meaning("A flag that IPVS sets by itself on every service.");

  private SchedulingKeywords() {}

  static VirtualServer.Scheduling build(Values b) {
    return new VirtualServer.Scheduling(
        b.get(LB_ALGO),
        b.all(SCHEDULER_FLAGS),
        b.get(OPS),
        b.get(HASHED),
        b.get(PERSISTENCE_TIMEOUT),
        b.get(PERSISTENCE_GRANULARITY),
        b.find(PERSISTENCE_ENGINE));
  }

  private static Setting<String> flag(String name) {
    return ROWS.value(name, Types.flag(name)).fromOutside().meaning("Flag of the scheduler.");
  }

  private static String namedFlag(Values b, String flag, Args args) {
    String scheduler = flag.substring(0, flag.indexOf('-'));
    if (!HASHING.contains(b.get(LB_ALGO))) {
      args.diagnostics()
          .warning(
              args.at(),
              "scheduler-flag",
              flag + " is for lb_algo " + scheduler + ", which is not set above it",
              "keepalived ignores the line",
              "write it below 'lb_algo " + scheduler + "', or remove it");
    }
    return flag;
  }

  private static @Nullable Integer prefixLength(Values b, String text, Args args) {
    InetAddress mask = AddressLiterals.parse(text);
    if (mask != null && mask.getAddress().length == 4) {
      return Integer.bitCount(ByteBuffer.wrap(mask.getAddress()).getInt());
    }
    if (text.matches("\\d{1,3}") && Integer.parseInt(text) >= 1 && Integer.parseInt(text) <= 128) {
      return Integer.parseInt(text);
    }
    args.invalid(
        args.words().get(1),
        "not-a-mask",
        "'" + text + "' is not a mask",
        "a dotted mask for IPv4, 255.255.255.0; a length for IPv6, 64");
    return null;
  }
}
