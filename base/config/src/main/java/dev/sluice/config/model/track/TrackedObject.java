package dev.sluice.config.model.track;

/**
 * A line of {@code track_file}, {@code track_process}, {@code track_program} or {@code track_bfd},
 * its weight resolved.
 *
 * @param fused when this BFD session with the master times out, the master counts as gone; without
 *     weight the session then does nothing else
 */
public record TrackedObject(String name, int weight, boolean reverse, boolean fused) {
  /** One that only moves the priority, or is a fault. */
  public TrackedObject(String name, int weight, boolean reverse) {
    this(name, weight, reverse, false);
  }
}
