package dev.sluice.sim.preview;

import dev.sluice.sim.story.Fault;
import java.util.Locale;

/** Something that the command line makes happen to a VRRP group. Routers go by their position. */
public sealed interface PlannedEvent {

  /** It gets power if it has none, and its daemon starts. */
  record Start(int router) implements PlannedEvent {}

  /** Its daemon stops in order. */
  record Stop(int router) implements PlannedEvent {}

  /** It loses power. */
  record Kill(int router) implements PlannedEvent {}

  /** Its daemon stands still, or goes on. */
  record Freeze(int router, boolean begins) implements PlannedEvent {}

  /** Nothing gets through in this direction, or one such cut ends. */
  record Cut(int from, int to, boolean begins) implements PlannedEvent {}

  /** An interface fails, or works again. */
  record Device(int router, String name, boolean up) implements PlannedEvent {}

  /** A tracker adds this to the priority; 0: nothing. */
  record Priority(int router, String instance, int change) implements PlannedEvent {}

  /** An event at a moment. */
  record Planned(long atNanos, PlannedEvent event) {}

  /** A sentence about it: "a is killed". */
  default String words(VrrpGroup group) {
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
