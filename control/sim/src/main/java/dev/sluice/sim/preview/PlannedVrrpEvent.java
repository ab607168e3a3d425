package dev.sluice.sim.preview;

import dev.sluice.sim.scenario.Fault;
import java.util.Locale;

/**
 * An event that the command line of {@code sluice simulate} schedules for a group of VRRP routers,
 * such as a start, a power cut or a failed interface. A router is identified by the index of its
 * configuration file. {@link PlannedEventConverter} converts the events into the simulator's
 * faults.
 */
public sealed interface PlannedVrrpEvent {

  /** The router gets power if it has none, and its daemon starts. */
  record Start(int router) implements PlannedVrrpEvent {}

  /** The router's daemon stops gracefully. */
  record Stop(int router) implements PlannedVrrpEvent {}

  /** The router loses power. */
  record Kill(int router) implements PlannedVrrpEvent {}

  /** The router's daemon freezes, or resumes if {@code begins} is false. */
  record Freeze(int router, boolean begins) implements PlannedVrrpEvent {}

  /**
   * All packets from one router to another are lost, or one such cut ends if {@code begins} is
   * false.
   */
  record Cut(int from, int to, boolean begins) implements PlannedVrrpEvent {}

  /** An interface fails, or works again. */
  record Device(int router, String name, boolean up) implements PlannedVrrpEvent {}

  /**
   * A tracker adds {@code change} to an instance's priority. A change of 0 removes the adjustment.
   */
  record Priority(int router, String instance, int change) implements PlannedVrrpEvent {}

  /** An event with the time at which it happens. */
  record Planned(long atNanos, PlannedVrrpEvent event) {}

  /** Describes the event for the log, such as "a is killed". */
  default String describe(VrrpTopology group) {
    return switch (this) {
      case Start(int r) -> group.name(r) + " starts";
      case Stop(int r) -> group.name(r) + " stops";
      case Kill(int r) -> group.name(r) + " is killed";
      case Freeze(int r, boolean begins) -> group.name(r) + (begins ? " freezes" : " goes on");
      case Cut(int from, int to, boolean begins) ->
          (begins ? "%s no longer receives from %s" : "%s receives from %s again")
              .formatted(group.name(to), group.name(from));
      case Device(int r, String name, boolean up) ->
          group.name(r) + ": " + name + (up ? " works again" : " fails");
      case Priority(int r, String instance, int change) ->
          String.format(
              Locale.ROOT,
              "%s: script %s adds %+d to %s",
              group.name(r),
              Fault.SCRIPT,
              change,
              instance);
    };
  }
}
