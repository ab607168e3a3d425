package dev.sluice.config.model.track;

import org.jspecify.annotations.Nullable;

/**
 * A {@code track_file} block: a file that contains a number, which adjusts the priority of the VRRP
 * instances that track it.
 *
 * @param initialValue the value that is written to the file at startup, or null to leave the file
 *     alone
 * @param overwrite whether the initial value is written even if the file exists
 */
public record TrackFile(
    String name,
    String file,
    int weight,
    boolean reverse,
    @Nullable Integer initialValue,
    boolean overwrite) {}
