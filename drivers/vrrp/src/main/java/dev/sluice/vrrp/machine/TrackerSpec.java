package dev.sluice.vrrp.machine;

import dev.sluice.config.model.track.TrackedInterface;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.track.TrackedScript;
import dev.sluice.vrrp.PlaneDependency;
import dev.sluice.vrrp.machine.EffectivePriority.Source;

/**
 * The configuration of one tracker of an instance: a script, interface, file, process, program, BFD
 * session or the data plane, whose state changes the instance's priority or puts the instance into
 * FAULT. {@link TrackerRules} computes that effect.
 *
 * @param weight the change of the priority, or 0 if a failure puts the instance into FAULT
 * @param reverse negates the weight; without a weight, it makes the healthy state the fault
 * @param fused whether this is a BFD session with the option {@code fused}, whose timeout counts as
 *     the failure of the master ({@link VrrpMachineEvent.NeighborLost}). Without a weight, such a
 *     session never causes a fault.
 */
public record TrackerSpec(Source source, String name, int weight, boolean reverse, boolean fused) {
  /** The tracker name of the data plane, of which there is only one. */
  public static final String PLANE = "xdp";

  /** Creates a tracker without the option {@code fused}. */
  public TrackerSpec(Source source, String name, int weight, boolean reverse) {
    this(source, name, weight, reverse, false);
  }

  /** Returns the tracker for an entry of {@code track_script}. */
  public static TrackerSpec of(TrackedScript line) {
    return new TrackerSpec(Source.SCRIPT, line.script(), line.weight(), line.reverse());
  }

  /** Returns the tracker for an entry of {@code track_interface}. */
  public static TrackerSpec of(TrackedInterface line) {
    return new TrackerSpec(Source.INTERFACE, line.interfaceName(), line.weight(), line.reverse());
  }

  /**
   * Returns the tracker for an entry of {@code track_file}, {@code track_process}, {@code
   * track_program} or {@code track_bfd}.
   */
  public static TrackerSpec of(Source source, TrackedObject line) {
    return new TrackerSpec(source, line.name(), line.weight(), line.reverse(), line.fused());
  }

  /**
   * Returns the implicit tracker for the data plane, the kernel code that forwards the traffic of
   * the instance's addresses. If only some addresses need the plane, its failure lowers the
   * priority to 1. If all of them do, the weight 0 makes its failure a fault.
   */
  public static TrackerSpec plane(PlaneDependency dependency) {
    int weight =
        switch (dependency) {
          case SOME_ADDRESSES -> -TrackerRules.MAX_TERM;
          case ALL_ADDRESSES -> 0;
        };
    return new TrackerSpec(Source.PLANE, PLANE, weight, false);
  }

  /** Returns whether both trackers monitor the same thing, possibly with different weights. */
  public boolean hasSameTarget(TrackerSpec other) {
    return source == other.source && name.equals(other.name);
  }
}
