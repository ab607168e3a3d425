package dev.sluice.config.model.vrrp;

import dev.sluice.config.model.keyword.SetBy;
import java.time.Duration;

/**
 * Timing of the gratuitous ARP that a new master sends.
 *
 * @param delay the second burst comes this long after the first; zero: no second burst
 * @param repeat packets per burst and address
 * @param refresh period of the refreshing burst; zero: none
 * @param refreshRepeat packets of the refreshing burst
 * @param lowerPrioDelay second burst after a lower-priority advert was heard; zero: none
 * @param lowerPrioRepeat packets at once after a lower-priority advert was heard
 * @param interval gap between two packets; zero: back to back
 */
public record GarpSettings(
    @SetBy("garp_master_delay") Duration delay,
    @SetBy("garp_master_repeat") int repeat,
    @SetBy("garp_master_refresh") Duration refresh,
    @SetBy("garp_master_refresh_repeat") int refreshRepeat,
    @SetBy("garp_lower_prio_delay") Duration lowerPrioDelay,
    @SetBy("garp_lower_prio_repeat") int lowerPrioRepeat,
    @SetBy("vrrp_garp_interval") Duration interval) {}
