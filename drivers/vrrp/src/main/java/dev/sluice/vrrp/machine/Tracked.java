package dev.sluice.vrrp.machine;

import dev.sluice.config.model.track.TrackedInterface;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.track.TrackedScript;
import dev.sluice.vrrp.PlaneNeed;
import dev.sluice.vrrp.machine.EffectivePriority.Source;

/**
 * A tracker of an instance.
 *
 * @param weight 0: when it is bad, the instance is in FAULT
 * @param reverse turns the weight's direction; without weight: good is the fault
 * @param fused a BFD session whose time-out is {@link MachineEvent.NeighbourLost}; without weight
 *     it is no fault
 */
public record Tracked(Source source, String name, int weight, boolean reverse, boolean fused) {
  /** The name of the one plane. */
  public static final String PLANE = "xdp";

  /** Not fused. */
  public Tracked(Source source, String name, int weight, boolean reverse) {
    this(source, name, weight, reverse, false);
  }

  /** A line of {@code track_script}. */
  public static Tracked of(TrackedScript line) {
    return new Tracked(Source.SCRIPT, line.script(), line.weight(), line.reverse());
  }

  /** A line of {@code track_interface}. */
  public static Tracked of(TrackedInterface line) {
    return new Tracked(Source.INTERFACE, line.interfaceName(), line.weight(), line.reverse());
  }

  /**
   * A line of {@code track_file}, {@code track_process}, {@code track_program} or {@code
   * track_bfd}.
   */
  public static Tracked of(Source source, TrackedObject line) {
    return new Tracked(source, line.name(), line.weight(), line.reverse(), line.fused());
  }

  /** The plane that forwards for the instance's addresses. */
  public static Tracked plane(PlaneNeed need) {
    int weight =
        switch (need) {
          case SOME_ADDRESSES -> -Trackers.MOST;
          case ALL_ADDRESSES -> 0;
        };
    return new Tracked(Source.PLANE, PLANE, weight, false);
  }

  /** Whether both track the same thing, perhaps with different weights. */
  public boolean sameThing(Tracked other) {
    return source == other.source && name.equals(other.name);
  }
}
