package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalGarpKeywords.VRRP_GARP_EXTRA_IF;

import dev.sluice.config.read.global.AllAndSeconds;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;

/**
 * The keywords of {@code vrrp_instance} for gratuitous ARP, and for how long addresses are kept.
 */
final class AnnouncementRows {
  private AnnouncementRows() {}

  static void add(Block<InstanceBuilder> table) {
    table
        .row("garp_master_delay", Types.seconds(), (b, v) -> b.garp.delay = v)
        .standard("vrrp_garp_master_delay")
        .meaning("Seconds until the second burst of gratuitous ARP; 0: none.");
    table
        .row(
            "garp_master_repeat",
            Types.fromOne("1 is used", ""),
            (b, v) -> b.garp.repeat = Math.max(1, v))
        .standard("vrrp_garp_master_repeat")
        .meaning("Packets per burst.");
    table
        .row("garp_master_refresh", Types.secondsUpToAYear("0"), (b, v) -> b.garp.refresh = v)
        .standard("vrrp_garp_master_refresh")
        .meaning("Seconds between refreshing bursts; 0: none.");
    table
        .row(
            "garp_master_refresh_repeat",
            Types.fromOne("1 is used", ""),
            (b, v) -> b.garp.refreshRepeat = Math.max(1, v))
        .standard("vrrp_garp_master_refresh_repeat")
        .meaning("Packets of a refreshing burst.");
    table
        .row("garp_lower_prio_delay", Types.seconds(), (b, v) -> b.garp.lowerPrioDelay = v)
        .standard("vrrp_garp_lower_prio_delay")
        .meaning("Second burst after an advert of lower priority.");
    table
        .row(
            "garp_lower_prio_repeat",
            Types.longInteger(0, Integer.MAX_VALUE),
            (b, v) -> b.garp.lowerPrioRepeat = v.intValue())
        .standard("vrrp_garp_lower_prio_repeat")
        .meaning("Packets at once after an advert of lower priority.");
    table
        .row(
            "garp_extra_if",
            new AllAndSeconds(0),
            (b, v) -> {
              b.garpExtra = v.seconds();
              if (v.all()) {
                Values global = b.trackers.config.global;
                global.set(
                    VRRP_GARP_EXTRA_IF,
                    new AllAndSeconds.Value(true, global.get(VRRP_GARP_EXTRA_IF).seconds()));
              }
            })
        .old("vmac_garp_intvl")
        .standard("vrrp_garp_extra_if")
        .meaning(
            "Interval in seconds of gratuitous ARP for addresses on VMACs without adverts;"
                + " all: on every VMAC of the daemon.");
    table
        .row("vip_lease", Types.longInteger(0, 86400), (b, v) -> b.vipLease = v.intValue())
        .since("sluice")
        .standard("the global vip_lease")
        .meaning(
            "How long the kernel keeps an address that the daemon does not renew; 0: forever.");
  }
}
