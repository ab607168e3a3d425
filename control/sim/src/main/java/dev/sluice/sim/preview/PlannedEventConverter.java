package dev.sluice.sim.preview;

import dev.sluice.sim.preview.PlannedVrrpEvent.Planned;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Converts the {@link PlannedVrrpEvent}s of {@code sluice simulate}, which are points in time, into
 * the simulator's faults, which are intervals. For example, a kill at 10 s and a start at 20 s
 * become one power cut from 10 s to 20 s. The constructor does the conversion.
 */
final class PlannedEventConverter {
  private final List<Fault> faults = new ArrayList<>();
  private final List<Planned> events = new ArrayList<>();

  /** The events that are deferred until a router's freeze ends, by router. */
  private final Map<Integer, List<PlannedVrrpEvent>> deferredEvents = new HashMap<>();

  private long now;

  /**
   * Converts the events, which must be sorted by time. A router has no daemon until its first
   * start.
   */
  PlannedEventConverter(int routers, List<Planned> plan) {
    for (int router = 0; router < routers; router++) {
      if (!plan.contains(new Planned(0, new PlannedVrrpEvent.Start(router)))) {
        begin(Kind.STOP, router, 0, "");
      }
    }
    for (Planned one : plan) {
      now = one.atNanos();
      add(one.event());
    }
  }

  List<Fault> faults() {
    return faults;
  }

  /**
   * Returns the events with the times at which they take effect, which are later for deferred
   * events.
   */
  List<Planned> events() {
    return events;
  }

  private void add(PlannedVrrpEvent event) {
    if (deferIfFrozen(event)) {
      return;
    }
    events.add(new Planned(now, event));
    switch (event) {
      case PlannedVrrpEvent.Start(int r) -> end(fault -> isDown(fault, r));
      case PlannedVrrpEvent.Stop(int r) -> begin(Kind.STOP, r, 0, "");
      case PlannedVrrpEvent.Kill(int r) -> {
        begin(Kind.POWER_CUT, r, 0, "");
        thaw(r);
      }
      case PlannedVrrpEvent.Freeze(int r, boolean begins) -> {
        if (!begins) {
          thaw(r);
        } else if (indexOfOpenFault(fault -> isDown(fault, r)) < 0) {
          begin(Kind.FREEZE, r, 0, "");
        }
      }
      case PlannedVrrpEvent.Cut(int from, int to, boolean begins) -> {
        if (begins) {
          begin(Kind.ONE_WAY, from, to, "");
        } else {
          endAt(indexOfOpenFault(fault -> fault.is(Kind.ONE_WAY, from) && fault.detail() == to));
        }
      }
      case PlannedVrrpEvent.Device(int r, String name, boolean up) ->
          replace(Kind.TRACKED_LINK, r, name, up ? 0 : 1);
      case PlannedVrrpEvent.Priority(int r, String instance, int change) ->
          replace(Kind.TRACKER, r, instance, change);
    }
  }

  /**
   * Defers a stop or a priority change while its router is frozen. Returns whether the event was
   * deferred.
   */
  private boolean deferIfFrozen(PlannedVrrpEvent event) {
    int router =
        switch (event) {
          case PlannedVrrpEvent.Stop stop -> stop.router();
          case PlannedVrrpEvent.Priority priority -> priority.router();
          default -> -1;
        };
    return indexOfOpenFault(fault -> fault.is(Kind.FREEZE, router)) >= 0
        && deferredEvents.computeIfAbsent(router, _ -> new ArrayList<>()).add(event);
  }

  private void thaw(int router) {
    end(fault -> fault.is(Kind.FREEZE, router));
    List<PlannedVrrpEvent> late = deferredEvents.remove(router);
    if (late != null) {
      late.forEach(this::add);
    }
  }

  private static boolean isDown(Fault fault, int router) {
    return fault.kind().restarts() && fault.director() == router;
  }

  /**
   * Ends the open fault of this kind and subject, and begins a new one unless {@code detail} is 0.
   */
  private void replace(Kind kind, int router, String subject, int detail) {
    end(fault -> fault.is(kind, router) && fault.subject().equals(subject));
    if (detail != 0) {
      begin(kind, router, detail, subject);
    }
  }

  private void begin(Kind kind, int router, int detail, String subject) {
    faults.add(new Fault(kind, router, detail, now, SimulationTime.NEVER, subject));
  }

  private void end(Predicate<Fault> which) {
    for (int index = indexOfOpenFault(which); index >= 0; index = indexOfOpenFault(which)) {
      endAt(index);
    }
  }

  private void endAt(int index) {
    faults.set(index, faults.get(index).until(now));
  }

  /** Returns the index of the first matching fault that has no end yet, or -1 if there is none. */
  private int indexOfOpenFault(Predicate<Fault> which) {
    return IntStream.range(0, faults.size())
        .filter(i -> faults.get(i).until() == SimulationTime.NEVER && which.test(faults.get(i)))
        .findFirst()
        .orElse(-1);
  }
}
