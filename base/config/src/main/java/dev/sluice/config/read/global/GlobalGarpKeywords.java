package dev.sluice.config.read.global;

import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.ValueTypes;
import java.time.Duration;

/**
 * Declares the keywords of {@code global_defs} for gratuitous ARP and unsolicited neighbor
 * advertisements, and builds their model. Most of them are defaults that a VRRP instance can
 * override.
 */
public final class GlobalGarpKeywords {
  /** Parses the number of packets in a burst. A value of 0 is treated as 1. */
  public static final ValueType<Integer> PACKET_COUNT =
      ValueTypes.map(ValueTypes.fromOne("1 is used", ""), count -> Math.max(1, count));

  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  public static final Setting<Duration> VRRP_GARP_MASTER_DELAY =
      KEYWORDS
          .value("vrrp_garp_master_delay", ValueTypes.seconds())
          .byDefault(Duration.ofSeconds(5))
          .meaning("Seconds until the second burst of gratuitous ARP; 0: none.");

  public static final Setting<Integer> VRRP_GARP_MASTER_REPEAT =
      KEYWORDS
          .value("vrrp_garp_master_repeat", PACKET_COUNT)
          .byDefault(5)
          .meaning("Gratuitous ARP packets per burst.");

  public static final Setting<Duration> VRRP_GARP_MASTER_REFRESH =
      KEYWORDS
          .value("vrrp_garp_master_refresh", ValueTypes.secondsUpToAYear("0"))
          .byDefault(Duration.ZERO)
          .meaning("Seconds between periodic bursts of gratuitous ARP while MASTER; 0: none.");

  public static final Setting<Integer> VRRP_GARP_MASTER_REFRESH_REPEAT =
      KEYWORDS
          .value("vrrp_garp_master_refresh_repeat", PACKET_COUNT)
          .byDefault(1)
          .meaning("Gratuitous ARP packets per periodic burst.");

  public static final Setting<Duration> VRRP_GARP_LOWER_PRIO_DELAY =
      KEYWORDS
          .value("vrrp_garp_lower_prio_delay", ValueTypes.seconds())
          .inherits(VRRP_GARP_MASTER_DELAY)
          .meaning(
              "Seconds until the second burst of gratuitous ARP after a lower-priority advert is received.");

  public static final Setting<Integer> VRRP_GARP_LOWER_PRIO_REPEAT =
      KEYWORDS
          .value("vrrp_garp_lower_prio_repeat", ValueTypes.integer(0, Integer.MAX_VALUE))
          .inherits(VRRP_GARP_MASTER_REPEAT)
          .meaning("Gratuitous ARP packets per burst after a lower-priority advert is received.");

  private static final Setting<Duration> VRRP_GARP_INTERVAL =
      KEYWORDS
          .value("vrrp_garp_interval", ValueTypes.secondsFrom("0.000001"))
          .byDefault(Duration.ZERO)
          .defaultText("no gap")
          .meaning("Gap between two packets of gratuitous ARP.");

  private static final Setting<Duration> VRRP_GNA_INTERVAL =
      KEYWORDS
          .value("vrrp_gna_interval", ValueTypes.secondsFrom("0.000001"))
          .byDefault(Duration.ZERO)
          .defaultText("no gap")
          .meaning("Gap between two neighbour advertisements.");

  private static final Setting<Boolean> VRRP_MIN_GARP =
      KEYWORDS
          .value("vrrp_min_garp", ValueTypes.optionalBool())
          .byDefault(false)
          .meaning("Send only one gratuitous ARP packet, and no second burst.");

  public static final Setting<GarpExtraIntervalType.Value> VRRP_GARP_EXTRA_IF =
      KEYWORDS
          .value("vrrp_garp_extra_if", new GarpExtraIntervalType(1))
          .byDefault(new GarpExtraIntervalType.Value(false, 0))
          .old("vrrp_vmac_garp_intvl")
          .meaning(
              "Interval in seconds of gratuitous ARP for addresses on VMACs without adverts;"
                  + " all: on every VMAC.");

  private GlobalGarpKeywords() {}

  static VrrpDefs.Announcing build(ParsedValues global) {
    GarpExtraIntervalType.Value extra = global.get(VRRP_GARP_EXTRA_IF);
    return new VrrpDefs.Announcing(
        garp(global), global.get(VRRP_GNA_INTERVAL), extra.seconds(), extra.all());
  }

  /** Builds the gratuitous ARP settings that every instance inherits. */
  public static GarpSettings garp(ParsedValues global) {
    return new GarpSettings(
        getWithMinGarpDefault(global, VRRP_GARP_MASTER_DELAY, Duration.ZERO),
        getWithMinGarpDefault(global, VRRP_GARP_MASTER_REPEAT, 1),
        global.get(VRRP_GARP_MASTER_REFRESH),
        getWithMinGarpDefault(global, VRRP_GARP_MASTER_REFRESH_REPEAT, 0),
        getWithMinGarpDefault(global, VRRP_GARP_LOWER_PRIO_DELAY, Duration.ZERO),
        getWithMinGarpDefault(global, VRRP_GARP_LOWER_PRIO_REPEAT, 1),
        global.get(VRRP_GARP_INTERVAL));
  }

  /**
   * Returns the value of a keyword. If {@code vrrp_min_garp} is on, its default is {@code minimal}.
   */
  private static <T> T getWithMinGarpDefault(ParsedValues global, Setting<T> row, T minimal) {
    return global.get(VRRP_MIN_GARP) ? global.get(row, minimal) : global.get(row);
  }
}
