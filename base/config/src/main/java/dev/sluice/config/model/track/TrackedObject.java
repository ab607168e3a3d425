package dev.sluice.config.model.track;

/**
 * A reference to a tracker: one line of {@code track_file}, {@code track_process}, {@code
 * track_program} or {@code track_bfd}, with its weight resolved.
 *
 * @param fused whether a timeout of this BFD session with the master means that the master has
 *     failed; without a weight, the session then has no other effect
 */
public record TrackedObject(String name, int weight, boolean reverse, boolean fused) {
  /** Creates a reference that only adjusts the priority or causes FAULT. */
  public TrackedObject(String name, int weight, boolean reverse) {
    this(name, weight, reverse, false);
  }
}
