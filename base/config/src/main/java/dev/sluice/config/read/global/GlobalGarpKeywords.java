package dev.sluice.config.read.global;

import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.Values;
import java.time.Duration;

/** {@code global_defs}: gratuitous ARP. */
public final class GlobalGarpKeywords {
  /** The packets of a burst. */
  public static final ValueType<Integer> PACKETS =
      Types.map(Types.fromOne("1 is used", ""), count -> Math.max(1, count));

  static final Block<Values> ROWS = Block.part();

  public static final Setting<Duration> VRRP_GARP_MASTER_DELAY =
      ROWS.value("vrrp_garp_master_delay", Types.seconds())
          .byDefault(Duration.ofSeconds(5))
          .meaning("Seconds until the second burst of gratuitous ARP; 0: none.");

  public static final Setting<Integer> VRRP_GARP_MASTER_REPEAT =
      ROWS.value("vrrp_garp_master_repeat", PACKETS)
          .byDefault(5)
          .meaning("Gratuitous ARP packets per burst.");

  public static final Setting<Duration> VRRP_GARP_MASTER_REFRESH =
      ROWS.value("vrrp_garp_master_refresh", Types.secondsUpToAYear("0"))
          .byDefault(Duration.ZERO)
          .meaning("Seconds between periodic bursts of gratuitous ARP while MASTER; 0: none.");

  public static final Setting<Integer> VRRP_GARP_MASTER_REFRESH_REPEAT =
      ROWS.value("vrrp_garp_master_refresh_repeat", PACKETS)
          .byDefault(1)
          .meaning("Gratuitous ARP packets per periodic burst.");

  public static final Setting<Duration> VRRP_GARP_LOWER_PRIO_DELAY =
      ROWS.value("vrrp_garp_lower_prio_delay", Types.seconds())
          .inherits(VRRP_GARP_MASTER_DELAY)
          .meaning(
              "Seconds until the second burst of gratuitous ARP after a lower-priority advert is received.");

  public static final Setting<Integer> VRRP_GARP_LOWER_PRIO_REPEAT =
      ROWS.value("vrrp_garp_lower_prio_repeat", Types.integer(0, Integer.MAX_VALUE))
          .inherits(VRRP_GARP_MASTER_REPEAT)
          .meaning("Gratuitous ARP packets per burst after a lower-priority advert is received.");

  private static final Setting<Duration> VRRP_GARP_INTERVAL =
      ROWS.value("vrrp_garp_interval", Types.secondsFrom("0.000001"))
          .byDefault(Duration.ZERO)
          .standard("0, back to back,")
          .meaning("Gap between two packets of gratuitous ARP.");

  private static final Setting<Duration> VRRP_GNA_INTERVAL =
      ROWS.value("vrrp_gna_interval", Types.secondsFrom("0.000001"))
          .byDefault(Duration.ZERO)
          .standard("0, back to back,")
          .meaning("Gap between two neighbour advertisements.");

  private static final Setting<Boolean> VRRP_MIN_GARP =
      ROWS.value("vrrp_min_garp", Types.optionalBool())
          .byDefault(false)
          .meaning("Send only one gratuitous ARP packet, and no second burst.");

  public static final Setting<AllAndSeconds.Value> VRRP_GARP_EXTRA_IF =
      ROWS.value("vrrp_garp_extra_if", new AllAndSeconds(1))
          .byDefault(new AllAndSeconds.Value(false, 0))
          .old("vrrp_vmac_garp_intvl")
          .meaning(
              "Interval in seconds of gratuitous ARP for addresses on VMACs without adverts;"
                  + " all: on every VMAC.");

  private GlobalGarpKeywords() {}

  static VrrpDefs.Announcing build(Values global) {
    AllAndSeconds.Value extra = global.get(VRRP_GARP_EXTRA_IF);
    return new VrrpDefs.Announcing(
        garp(global), global.get(VRRP_GNA_INTERVAL), extra.seconds(), extra.all());
  }

  /** The settings that every instance starts from. */
  public static GarpSettings garp(Values global) {
    return new GarpSettings(
        orMinimal(global, VRRP_GARP_MASTER_DELAY, Duration.ZERO),
        orMinimal(global, VRRP_GARP_MASTER_REPEAT, 1),
        global.get(VRRP_GARP_MASTER_REFRESH),
        orMinimal(global, VRRP_GARP_MASTER_REFRESH_REPEAT, 0),
        orMinimal(global, VRRP_GARP_LOWER_PRIO_DELAY, Duration.ZERO),
        orMinimal(global, VRRP_GARP_LOWER_PRIO_REPEAT, 1),
        global.get(VRRP_GARP_INTERVAL));
  }

  /** {@code vrrp_min_garp} changes the defaults. */
  private static <T> T orMinimal(Values global, Setting<T> row, T minimal) {
    return global.get(VRRP_MIN_GARP) ? global.get(row, minimal) : global.get(row);
  }
}
