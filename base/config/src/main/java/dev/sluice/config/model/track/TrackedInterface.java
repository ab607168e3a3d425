package dev.sluice.config.model.track;

import dev.sluice.config.model.keyword.SetBy;

/** A {@code track_interface} line; weight 0: the interface's failure is a FAULT. */
public record TrackedInterface(
    @SetBy("interface") String interfaceName, int weight, boolean reverse) {}
