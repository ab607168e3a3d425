package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_DOWN_TIMER_ADVERTS;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_HIGHER_PRIO_SEND_ADVERT;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_LOWER_PRIO_NO_ADVERT;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_OWNER_IGNORE_ADVERTS;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_SKIP_CHECK_ADV_ADDR;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_STRICT;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import java.time.Duration;

/**
 * Declares the keywords of {@code vrrp_instance} that control which router becomes master and when,
 * such as preemption, timers and strict mode. It also builds the instance's election and timing
 * settings.
 */
final class ElectionKeywords {
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  static final Setting<Boolean> NOPREEMPT =
      KEYWORDS.flag("nopreempt").meaning("Do not preempt a MASTER with a lower priority.");

  static {
    KEYWORDS
        .value("preempt", ValueTypes.flag(false))
        .sameAs(NOPREEMPT)
        .meaning("Preempt a MASTER with a lower priority (the default).");
  }

  static final Setting<Duration> PREEMPT_DELAY =
      KEYWORDS
          .value("preempt_delay", ValueTypes.seconds("0", "1000"))
          .byDefault(Duration.ZERO)
          .meaning("Seconds to wait before preempting.");

  static final Setting<Integer> DOWN_TIMER_ADVERTS =
      KEYWORDS
          .value("down_timer_adverts", ValueTypes.integer(1, 100))
          .inherits(VRRP_DOWN_TIMER_ADVERTS)
          .meaning("Missed adverts after which the MASTER is declared down.");

  static final Setting<Integer> TIMER_EXPIRED_BACKUP =
      KEYWORDS
          .value("timer_expired_backup", ValueTypes.optional(ValueTypes.integer(1, 254), 254))
          .byDefault(0)
          .defaultText("")
          .alias("thread_timer_expired")
          .since("2.3")
          .meaning("Become BACKUP when our own timer was very late; needs nopreempt.");

  static final Setting<Boolean> ACCEPT =
      KEYWORDS
          .flag("accept")
          .meaning(
              "Accept packets to the addresses while MASTER (the default without strict mode).");

  static {
    KEYWORDS
        .value("no_accept", ValueTypes.flag(false))
        .sameAs(ACCEPT)
        .meaning("Drop packets to the virtual addresses, unless this router is the address owner.");
  }

  private static final Setting<Boolean> LOWER_PRIO_NO_ADVERT =
      KEYWORDS
          .value("lower_prio_no_advert", ValueTypes.optionalBool())
          .inherits(VRRP_LOWER_PRIO_NO_ADVERT)
          .meaning("As MASTER, do not answer an advert of lower priority.");

  private static final Setting<Boolean> HIGHER_PRIO_SEND_ADVERT =
      KEYWORDS
          .value("higher_prio_send_advert", ValueTypes.optionalBool())
          .inherits(VRRP_HIGHER_PRIO_SEND_ADVERT)
          .meaning("As MASTER, send one last advert before becoming BACKUP.");

  static final Setting<Boolean> FAST_RELEASE =
      KEYWORDS
          .value("fast_release", ValueTypes.optionalBool())
          .defaultText(
              "on with exactly one unicast_peer, unless there is a notify, notify_stop or notify_fault")
          .since("sluice")
          .meaning(
              "Take over immediately, without skew time, when the MASTER resigns; for pairs."
                  + " If set explicitly, also when the MASTER's priority falls below ours.");

  private static final Setting<Boolean> FAST_FAILOVER =
      KEYWORDS
          .value("fast_failover", ValueTypes.optionalBool())
          .byDefault(false)
          .since("sluice")
          .meaning(
              "Run BFD with the other routers that also set it: a BACKUP takes over after"
                  + " 0.2 s, regardless of advert_int. Works only on the same link.");

  static final Setting<Boolean> TRACK_QUORUM =
      KEYWORDS
          .value("track_quorum", ValueTypes.optionalBool())
          .byDefault(false)
          .since("sluice")
          .meaning(
              "As MASTER, release the VIPs when a service has lost its quorum here and a backup still has it, or, with a cluster block, when a probe of the clients' path fails only here. Needs connection_sync.");

  private static final Setting<Boolean> NOPREEMPT_STRICT =
      KEYWORDS
          .flag("nopreempt_strict")
          .since("sluice")
          .meaning(
              "Like nopreempt; in addition, a MASTER ignores a new router's higher priority"
                  + " for three adverts.");

  static final Setting<Boolean> OWNER_IGNORE_ADVERTS =
      KEYWORDS
          .value("owner_ignore_adverts", ValueTypes.optionalBool())
          .inherits(VRRP_OWNER_IGNORE_ADVERTS)
          .since("2.3")
          .meaning("An address owner (priority 255) ignores the adverts that it receives.");

  static final Setting<Boolean> SKIP_CHECK_ADV_ADDR =
      KEYWORDS
          .value("skip_check_adv_addr", ValueTypes.optionalBool())
          .inherits(VRRP_SKIP_CHECK_ADV_ADDR)
          .meaning("Do not compare the addresses of adverts from the same sender again.");

  static final Setting<Boolean> STRICT_MODE =
      KEYWORDS
          .value("strict_mode", ValueTypes.optionalBool())
          .inherits(VRRP_STRICT)
          .meaning("Strict RFC compliance: no authentication, no unicast, no ping unless owner.");

  static final Setting<Boolean> DONT_TRACK_PRIMARY =
      KEYWORDS
          .flag("dont_track_primary")
          .meaning("A failure of the instance's own interface does not cause a FAULT.");

  private ElectionKeywords() {}

  /**
   * Builds the election settings from the parsed values and the arguments, which the caller has
   * corrected.
   */
  static VrrpInstance.Election election(
      ParsedValues b, boolean master, int priority, boolean nopreempt) {
    boolean strict = b.get(STRICT_MODE);
    return new VrrpInstance.Election(
        master,
        priority,
        !nopreempt,
        b.get(NOPREEMPT_STRICT),
        strict || b.get(LOWER_PRIO_NO_ADVERT),
        !strict && b.get(HIGHER_PRIO_SEND_ADVERT),
        strict,
        b.get(TRACK_QUORUM));
  }

  /**
   * Builds the timing settings from the parsed values and the arguments, which the caller has
   * corrected.
   */
  static VrrpInstance.Timing timing(
      ParsedValues b,
      Duration interval,
      int downTimerAdverts,
      Duration preemptDelay,
      int timerExpired) {
    return new VrrpInstance.Timing(
        interval,
        downTimerAdverts,
        preemptDelay,
        b.find(FAST_RELEASE),
        b.get(FAST_FAILOVER),
        timerExpired);
  }
}
