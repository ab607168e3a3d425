package dev.sluice.config.read.vrrp;

import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;

/** The keywords of {@code vrrp_instance} for who becomes MASTER, and when. */
final class ElectionRows {
  private ElectionRows() {}

  static void add(Block<InstanceBuilder> table) {
    table
        .rowAt(
            "nopreempt",
            Types.flag(),
            (b, v, a) -> {
              b.nopreempt = true;
              b.nopreemptAt = a.at();
            })
        .meaning("Do not preempt a MASTER with a lower priority.");
    table
        .flag("preempt", b -> b.nopreempt = false)
        .meaning("Preempt a MASTER with a lower priority (the default).");
    table
        .rowAt(
            "preempt_delay",
            Types.seconds("0", "1000"),
            (b, v, a) -> {
              b.preemptDelay = v;
              b.preemptDelayAt = a.line();
            })
        .standard("0")
        .meaning("Seconds to wait before preempting.");
    table
        .row(
            "down_timer_adverts",
            Types.longInteger(1, 100),
            (b, v) -> b.downTimerAdverts = v.intValue())
        .standard("vrrp_down_timer_adverts")
        .meaning("Missed adverts after which the MASTER is declared down.");
    table
        .rowAt(
            "timer_expired_backup",
            Types.optional(Types.longInteger(1, 254), 254L),
            (b, v, a) -> {
              b.timerExpired = v.intValue();
              b.timerExpiredAt = a.line();
            })
        .alias("thread_timer_expired")
        .since("2.3")
        .meaning("Become BACKUP when our own timer was very late; needs nopreempt.");
    table
        .flag("accept", b -> b.accept = true)
        .meaning("Accept packets to the addresses while MASTER (the default without strict mode).");
    table
        .flag("no_accept", b -> b.accept = false)
        .meaning("Drop packets to the addresses unless owner.");
    table
        .row("lower_prio_no_advert", Types.optionalBool(), (b, v) -> b.lowerPrioNoAdvert = v)
        .standard("vrrp_lower_prio_no_advert")
        .meaning("As MASTER, do not answer an advert of lower priority.");
    table
        .row("higher_prio_send_advert", Types.optionalBool(), (b, v) -> b.higherPrioSendAdvert = v)
        .standard("vrrp_higher_prio_send_advert")
        .meaning("As MASTER, send one last advert before giving way.");
    table
        .row("fast_release", Types.optionalBool(), (b, v) -> b.fastRelease = v)
        .since("sluice")
        .standard("on with exactly one unicast_peer")
        .meaning(
            "Take over immediately, without skew time, when the MASTER resigns; for pairs."
                + " If set explicitly, also when the MASTER's priority falls below ours.");
    table
        .row("fast_failover", Types.optionalBool(), (b, v) -> b.fastFailover = v)
        .since("sluice")
        .standard("off")
        .meaning(
            "Run BFD with the other routers that also set it: a BACKUP takes over after"
                + " 0.2 s, regardless of advert_int. Works only on the same link.");
    table
        .row("track_quorum", Types.optionalBool(), (b, v) -> b.trackQuorum = v)
        .since("sluice")
        .standard("off")
        .meaning(
            "As MASTER, give way to a backup that has the quorum which a service has lost here. Needs connection_sync.");
    table
        .flag("nopreempt_strict", b -> b.nopreemptStrict = true)
        .since("sluice")
        .meaning(
            "Like nopreempt; in addition, a MASTER ignores a new router's higher priority"
                + " for three adverts.");
    table
        .rowAt(
            "owner_ignore_adverts",
            Types.optionalBool(),
            (b, v, a) -> {
              b.ownerIgnoreAdverts = v;
              b.ownerIgnoreAdvertsAt = a.line();
            })
        .since("2.3")
        .standard("vrrp_owner_ignore_adverts")
        .meaning("An address owner drops adverts.");
    table
        .row("skip_check_adv_addr", Types.optionalBool(), (b, v) -> b.skipCheckAdvAddr = v)
        .standard("vrrp_skip_check_adv_addr")
        .meaning("Do not compare the addresses of adverts from the same sender again.");
    table
        .row("strict_mode", Types.optionalBool(), (b, v) -> b.strict = v)
        .standard("vrrp_strict")
        .meaning("Strict RFC compliance: no authentication, no unicast, no ping unless owner.");
    table
        .flag("dont_track_primary", b -> b.trackPrimary = false)
        .meaning("A failure of the instance's own interface does not cause a FAULT.");
  }
}
