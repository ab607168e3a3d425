package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalGarpKeywords.VRRP_GARP_EXTRA_IF;
import static dev.sluice.config.read.global.GlobalGarpKeywords.VRRP_GARP_LOWER_PRIO_DELAY;
import static dev.sluice.config.read.global.GlobalGarpKeywords.VRRP_GARP_LOWER_PRIO_REPEAT;
import static dev.sluice.config.read.global.GlobalGarpKeywords.VRRP_GARP_MASTER_DELAY;
import static dev.sluice.config.read.global.GlobalGarpKeywords.VRRP_GARP_MASTER_REFRESH;
import static dev.sluice.config.read.global.GlobalGarpKeywords.VRRP_GARP_MASTER_REFRESH_REPEAT;
import static dev.sluice.config.read.global.GlobalGarpKeywords.VRRP_GARP_MASTER_REPEAT;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.GLOBAL_VIP_LEASE;
import static dev.sluice.config.read.vrrp.ElectionKeywords.STRICT_MODE;

import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.config.read.global.AllAndSeconds;
import dev.sluice.config.read.global.GlobalGarpKeywords;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import java.time.Duration;

/**
 * The keywords of {@code vrrp_instance} for gratuitous ARP, and for how long addresses are kept.
 */
final class GarpKeywords {
  static final Block<InstanceBuilder> ROWS = Block.part();

  private static final Setting<Duration> GARP_MASTER_DELAY =
      ROWS.value("garp_master_delay", Types.seconds())
          .inherits(VRRP_GARP_MASTER_DELAY)
          .meaning("Seconds until the second burst of gratuitous ARP; 0: none.");

  private static final Setting<Integer> GARP_MASTER_REPEAT =
      ROWS.value("garp_master_repeat", GlobalGarpKeywords.PACKETS)
          .inherits(VRRP_GARP_MASTER_REPEAT)
          .meaning("Gratuitous ARP packets per burst.");

  private static final Setting<Duration> GARP_MASTER_REFRESH =
      ROWS.value("garp_master_refresh", Types.secondsUpToAYear("0"))
          .inherits(VRRP_GARP_MASTER_REFRESH)
          .meaning("Seconds between periodic bursts of gratuitous ARP while MASTER; 0: none.");

  private static final Setting<Integer> GARP_MASTER_REFRESH_REPEAT =
      ROWS.value("garp_master_refresh_repeat", GlobalGarpKeywords.PACKETS)
          .inherits(VRRP_GARP_MASTER_REFRESH_REPEAT)
          .meaning("Gratuitous ARP packets per periodic burst.");

  private static final Setting<Duration> GARP_LOWER_PRIO_DELAY =
      ROWS.value("garp_lower_prio_delay", Types.seconds())
          .inherits(VRRP_GARP_LOWER_PRIO_DELAY)
          .meaning(
              "Seconds until the second burst of gratuitous ARP after a lower-priority advert is received.");

  private static final Setting<Integer> GARP_LOWER_PRIO_REPEAT =
      ROWS.value("garp_lower_prio_repeat", Types.integer(0, Integer.MAX_VALUE))
          .inherits(VRRP_GARP_LOWER_PRIO_REPEAT)
          .meaning("Gratuitous ARP packets per burst after a lower-priority advert is received.");

  static final Setting<AllAndSeconds.Value> GARP_EXTRA_IF =
      ROWS.value("garp_extra_if", new AllAndSeconds(0), GarpKeywords::extra)
          .inherits(VRRP_GARP_EXTRA_IF)
          .old("vmac_garp_intvl")
          .meaning(
              "Interval in seconds of gratuitous ARP for addresses on VMACs without adverts;"
                  + " all: on every VMAC of the daemon.");

  static final Setting<Integer> VIP_LEASE =
      ROWS.value("vip_lease", Types.integer(0, 86400))
          .inherits(GLOBAL_VIP_LEASE)
          .standard("the global vip_lease")
          .since("sluice")
          .meaning(
              "How long the kernel keeps an address that the daemon does not renew; 0: forever.");

  private GarpKeywords() {}

  static GarpSettings build(InstanceBuilder b) {
    // Its values replace the rows' defaults, which vrrp_min_garp changes.
    GarpSettings global = GlobalGarpKeywords.garp(b.global);
    Duration delay = b.get(GARP_MASTER_DELAY, global.delay());
    int repeat = b.get(GARP_MASTER_REPEAT, global.repeat());
    Duration lowerDelay =
        lower(b, GARP_LOWER_PRIO_DELAY, delay, global.delay(), global.lowerPrioDelay());
    int lowerRepeat =
        lower(b, GARP_LOWER_PRIO_REPEAT, repeat, global.repeat(), global.lowerPrioRepeat());
    boolean strict = b.get(STRICT_MODE);
    return new GarpSettings(
        delay,
        repeat,
        b.get(GARP_MASTER_REFRESH),
        b.get(GARP_MASTER_REFRESH_REPEAT, global.refreshRepeat()),
        strict ? Duration.ZERO : lowerDelay,
        strict ? 0 : lowerRepeat,
        global.interval());
  }

  /** Where the two global values are equal, the one for a lower priority follows the instance's. */
  private static <T> T lower(Values b, Setting<T> row, T own, T global, T globalLower) {
    return b.has(row) ? b.get(row) : globalLower.equals(global) ? own : globalLower;
  }

  /** {@code all} applies to the whole daemon. */
  private static AllAndSeconds.Value extra(
      InstanceBuilder b, AllAndSeconds.Value value, Args args) {
    if (value.all()) {
      int seconds = b.global.get(VRRP_GARP_EXTRA_IF).seconds();
      b.global.set(VRRP_GARP_EXTRA_IF, new AllAndSeconds.Value(true, seconds));
    }
    return value;
  }
}
