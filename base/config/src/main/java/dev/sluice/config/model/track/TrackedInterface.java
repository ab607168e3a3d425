package dev.sluice.config.model.track;

import dev.sluice.config.model.keyword.SetBy;

/**
 * A {@code track_interface} line: an interface whose state adjusts a VRRP instance's priority. With
 * weight 0, the interface's failure puts the instance into FAULT.
 */
public record TrackedInterface(
    @SetBy("interface") String interfaceName, int weight, boolean reverse) {}
