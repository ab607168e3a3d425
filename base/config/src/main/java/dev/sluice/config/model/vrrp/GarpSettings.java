package dev.sluice.config.model.vrrp;

import dev.sluice.config.model.keyword.SetBy;
import java.time.Duration;

/**
 * The timing of the gratuitous ARP packets that a new master sends.
 *
 * @param delay the time between the first and the second burst, or zero for no second burst
 * @param repeat the number of packets per burst and address
 * @param refresh the interval between refresh bursts, or zero for none
 * @param refreshRepeat the number of packets per refresh burst
 * @param lowerPrioDelay the delay of the second burst after an advert with a lower priority was
 *     received, or zero for none
 * @param lowerPrioRepeat the number of packets sent immediately after an advert with a lower
 *     priority was received
 * @param interval the gap between two packets, or zero to send them back to back
 */
public record GarpSettings(
    @SetBy("garp_master_delay") Duration delay,
    @SetBy("garp_master_repeat") int repeat,
    @SetBy("garp_master_refresh") Duration refresh,
    @SetBy("garp_master_refresh_repeat") int refreshRepeat,
    @SetBy("garp_lower_prio_delay") Duration lowerPrioDelay,
    @SetBy("garp_lower_prio_repeat") int lowerPrioRepeat,
    @SetBy("vrrp_garp_interval") Duration interval) {}
