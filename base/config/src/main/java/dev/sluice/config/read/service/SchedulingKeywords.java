package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.BasicServiceKeywords.LB_ALGO;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code virtual_server} for persistence (sticky sessions), one-packet
 * scheduling and the scheduler's flags, and builds their model.
 */
final class SchedulingKeywords {
  /** The schedulers that support named flags, such as {@code sh-port}. */
  private static final Set<String> HASHING = Set.of("sh", "mh", "maglev");

  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  static final Setting<Duration> PERSISTENCE_TIMEOUT =
      KEYWORDS
          .value(
              "persistence_timeout",
              ValueTypes.optional(
                  ValueTypes.map(ValueTypes.integer(1, 2_678_400), Duration::ofSeconds),
                  Duration.ofMinutes(6)))
          .byDefault(Duration.ZERO)
          .defaultText("off")
          .allowUntrusted()
          .meaning(
              "Seconds for which a client stays with its real server; 360 when no value is given.");

  private static final Setting<Integer> PERSISTENCE_GRANULARITY =
      KEYWORDS
          .value(
              "persistence_granularity",
              ValueTypes.withExamples(
                  ValueTypes.text("MASK|LENGTH"),
                  List.of("255.255.255.0", "1", "128"),
                  List.of("0", "129", "x")),
              SchedulingKeywords::prefixLength)
          .byDefault(0)
          .defaultText("one host")
          .allowUntrusted()
          .meaning("Netmask of the clients that are treated as one for persistence.");

  static final Setting<String> PERSISTENCE_ENGINE =
      KEYWORDS
          .value("persistence_engine", ValueTypes.text("NAME"))
          .allowUntrusted()
          .meaning(
              "sip: a client stays with its server for each call (its Call-ID), over UDP; datagrams"
                  + " without a Call-ID are dropped.");

  static final Setting<Boolean> OPS =
      KEYWORDS.flag("ops").allowUntrusted().meaning("Schedule each UDP packet separately.");

  /**
   * Collects the names of all scheduler flags. Every flag keyword stores its name in this setting.
   */
  static final Setting<String> SCHEDULER_FLAGS =
      declareFlag("flag-1").meaning("IPVS's generic name for sh-fallback and mh-fallback.");

  static {
    declareFlag("flag-2")
        .sameAs(SCHEDULER_FLAGS)
        .meaning("IPVS's generic name for sh-port and mh-port.");
    for (String flag : List.of("sh-port", "sh-fallback", "mh-port", "mh-fallback")) {
      KEYWORDS
          .value(flag, ValueTypes.flag(flag), SchedulingKeywords::validateNamedFlag)
          .sameAs(SCHEDULER_FLAGS)
          .allowUntrusted()
          .meaning(
              flag.endsWith("-port")
                  ? "With lb_algo sh, mh or maglev: hash the client's port as well as its address."
                  : "With lb_algo sh or mh: if the hash selects a server that has weight 0 or is overloaded, choose another server instead of refusing the client.");
    }
    declareFlag("flag-3")
        .sameAs(SCHEDULER_FLAGS)
        .noEffect()
        .meaning("A flag that no scheduler reads.");
  }

  private static final Setting<Boolean> HASHED =
      KEYWORDS
          .flag("hashed")
          .noEffect()
          .allowUntrusted()
          .meaning("A flag that IPVS sets by itself on every service.");

  private SchedulingKeywords() {}

  static VirtualServer.Scheduling build(ParsedValues b) {
    return new VirtualServer.Scheduling(
        b.get(LB_ALGO),
        b.all(SCHEDULER_FLAGS),
        b.get(OPS),
        b.get(HASHED),
        b.get(PERSISTENCE_TIMEOUT),
        b.get(PERSISTENCE_GRANULARITY),
        b.find(PERSISTENCE_ENGINE));
  }

  private static Setting<String> declareFlag(String name) {
    return KEYWORDS.value(name, ValueTypes.flag(name)).allowUntrusted();
  }

  private static String validateNamedFlag(ParsedValues b, String flag, LineArguments args) {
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

  private static @Nullable Integer prefixLength(ParsedValues b, String text, LineArguments args) {
    InetAddress mask = AddressLiterals.parse(text);
    if (mask != null && mask.getAddress().length == 4) {
      return Integer.bitCount(ByteBuffer.wrap(mask.getAddress()).getInt());
    }
    if (text.matches("\\d{1,3}") && Integer.parseInt(text) >= 1 && Integer.parseInt(text) <= 128) {
      return Integer.parseInt(text);
    }
    args.invalid(
        args.tokens().get(1),
        "not-a-mask",
        "'" + text + "' is not a mask",
        "a dotted mask for IPv4, 255.255.255.0; a length for IPv6, 64");
    return null;
  }
}
