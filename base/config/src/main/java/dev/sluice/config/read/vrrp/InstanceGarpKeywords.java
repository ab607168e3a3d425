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
import dev.sluice.config.read.global.GarpExtraIntervalType;
import dev.sluice.config.read.global.GlobalGarpKeywords;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import java.time.Duration;

/**
 * Declares the keywords of {@code vrrp_instance} for gratuitous ARP, and builds their model with
 * the defaults from {@code global_defs}. It also declares {@code vip_lease}, the lifetime of a VIP
 * that the daemon does not renew.
 */
final class InstanceGarpKeywords {
  static final KeywordTable<VrrpInstanceBuilder> KEYWORDS = KeywordTable.part();

  private static final Setting<Duration> GARP_MASTER_DELAY =
      KEYWORDS
          .value("garp_master_delay", ValueTypes.seconds())
          .inherits(VRRP_GARP_MASTER_DELAY)
          .meaning("Seconds until the second burst of gratuitous ARP; 0: none.");

  private static final Setting<Integer> GARP_MASTER_REPEAT =
      KEYWORDS
          .value("garp_master_repeat", GlobalGarpKeywords.PACKET_COUNT)
          .inherits(VRRP_GARP_MASTER_REPEAT)
          .meaning("Gratuitous ARP packets per burst.");

  private static final Setting<Duration> GARP_MASTER_REFRESH =
      KEYWORDS
          .value("garp_master_refresh", ValueTypes.secondsUpToAYear("0"))
          .inherits(VRRP_GARP_MASTER_REFRESH)
          .meaning("Seconds between periodic bursts of gratuitous ARP while MASTER; 0: none.");

  private static final Setting<Integer> GARP_MASTER_REFRESH_REPEAT =
      KEYWORDS
          .value("garp_master_refresh_repeat", GlobalGarpKeywords.PACKET_COUNT)
          .inherits(VRRP_GARP_MASTER_REFRESH_REPEAT)
          .meaning("Gratuitous ARP packets per periodic burst.");

  private static final Setting<Duration> GARP_LOWER_PRIO_DELAY =
      KEYWORDS
          .value("garp_lower_prio_delay", ValueTypes.seconds())
          .inherits(VRRP_GARP_LOWER_PRIO_DELAY)
          .meaning(
              "Seconds until the second burst of gratuitous ARP after a lower-priority advert is received.");

  private static final Setting<Integer> GARP_LOWER_PRIO_REPEAT =
      KEYWORDS
          .value("garp_lower_prio_repeat", ValueTypes.integer(0, Integer.MAX_VALUE))
          .inherits(VRRP_GARP_LOWER_PRIO_REPEAT)
          .meaning("Gratuitous ARP packets per burst after a lower-priority advert is received.");

  static final Setting<GarpExtraIntervalType.Value> GARP_EXTRA_IF =
      KEYWORDS
          .value(
              "garp_extra_if", new GarpExtraIntervalType(0), InstanceGarpKeywords::applyAllGlobally)
          .inherits(VRRP_GARP_EXTRA_IF)
          .old("vmac_garp_intvl")
          .meaning(
              "Interval in seconds of gratuitous ARP for addresses on VMACs without adverts;"
                  + " all: on every VMAC of the daemon.");

  static final Setting<Integer> VIP_LEASE =
      KEYWORDS
          .value("vip_lease", ValueTypes.integer(0, 86400))
          .inherits(GLOBAL_VIP_LEASE)
          .defaultText("the global vip_lease")
          .since("sluice")
          .meaning(
              "How long the kernel keeps an address that the daemon does not renew; 0: forever.");

  private InstanceGarpKeywords() {}

  static GarpSettings build(VrrpInstanceBuilder b) {
    // Take the defaults from the built global settings instead of from the inherited keywords,
    // because vrrp_min_garp changes them.
    GarpSettings global = GlobalGarpKeywords.garp(b.global);
    Duration delay = b.get(GARP_MASTER_DELAY, global.delay());
    int repeat = b.get(GARP_MASTER_REPEAT, global.repeat());
    Duration lowerDelay =
        resolveLowerPrioValue(
            b, GARP_LOWER_PRIO_DELAY, delay, global.delay(), global.lowerPrioDelay());
    int lowerRepeat =
        resolveLowerPrioValue(
            b, GARP_LOWER_PRIO_REPEAT, repeat, global.repeat(), global.lowerPrioRepeat());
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

  /**
   * Returns a {@code garp_lower_prio_*} value. If the instance does not set it and the global value
   * equals the global {@code garp_master_*} value, the instance's {@code garp_master_*} value
   * applies.
   */
  private static <T> T resolveLowerPrioValue(
      ParsedValues b, Setting<T> row, T own, T global, T globalLower) {
    return b.has(row) ? b.get(row) : globalLower.equals(global) ? own : globalLower;
  }

  /**
   * Copies the option {@code all} of {@code garp_extra_if} to the global setting, because that
   * option applies to the whole daemon.
   */
  private static GarpExtraIntervalType.Value applyAllGlobally(
      VrrpInstanceBuilder b, GarpExtraIntervalType.Value value, LineArguments args) {
    if (value.all()) {
      int seconds = b.global.get(VRRP_GARP_EXTRA_IF).seconds();
      b.global.set(VRRP_GARP_EXTRA_IF, new GarpExtraIntervalType.Value(true, seconds));
    }
    return value;
  }
}
