package dev.sluice.sim.preview;

import dev.sluice.sim.preview.PlannedEvent.Planned;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Time;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Pairs the events of a VRRP group into faults, each with its beginning and its end. */
final class PlannedFaults {
  private final List<Fault> faults = new ArrayList<>();
  private final List<Planned> events = new ArrayList<>();

  /** By router, the events that wait for the end of its freeze. */
  private final Map<Integer, List<PlannedEvent>> missed = new HashMap<>();

  private long now;

  /** Of events that are sorted by time. A router has no daemon until its first start. */
  PlannedFaults(int routers, List<Planned> plan) {
    for (int router = 0; router < routers; router++) {
      if (!plan.contains(new Planned(0, new PlannedEvent.Start(router)))) {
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

  /** With the times at which they take effect. */
  List<Planned> events() {
    return events;
  }

  private void add(PlannedEvent event) {
    if (waits(event)) {
      return;
    }
    events.add(new Planned(now, event));
    switch (event) {
      case PlannedEvent.Start(int r) -> end(fault -> isDown(fault, r));
      case PlannedEvent.Stop(int r) -> begin(Kind.STOP, r, 0, "");
      case PlannedEvent.Kill(int r) -> {
        begin(Kind.POWER_CUT, r, 0, "");
        thaw(r);
      }
      case PlannedEvent.Freeze(int r, boolean begins) -> {
        if (!begins) {
          thaw(r);
        } else if (open(fault -> isDown(fault, r)) < 0) {
          begin(Kind.FREEZE, r, 0, "");
        }
      }
      case PlannedEvent.Cut(int from, int to, boolean begins) -> {
        if (begins) {
          begin(Kind.ONE_WAY, from, to, "");
        } else {
          endAt(open(fault -> fault.is(Kind.ONE_WAY, from) && fault.detail() == to));
        }
      }
      case PlannedEvent.Device(int r, String name, boolean up) ->
          replace(Kind.TRACKED_LINK, r, name, up ? 0 : 1);
      case PlannedEvent.Priority(int r, String instance, int change) ->
          replace(Kind.TRACKER, r, instance, change);
    }
  }

  /** A router that stands still learns of some things only when it goes on. */
  private boolean waits(PlannedEvent event) {
    int router =
        switch (event) {
          case PlannedEvent.Stop stop -> stop.router();
          case PlannedEvent.Priority priority -> priority.router();
          default -> -1;
        };
    return open(fault -> fault.is(Kind.FREEZE, router)) >= 0
        && missed.computeIfAbsent(router, _ -> new ArrayList<>()).add(event);
  }

  private void thaw(int router) {
    end(fault -> fault.is(Kind.FREEZE, router));
    List<PlannedEvent> late = missed.remove(router);
    if (late != null) {
      late.forEach(this::add);
    }
  }

  private static boolean isDown(Fault fault, int router) {
    return fault.kind().restarts() && fault.director() == router;
  }

  /** The detail 0 only ends the fault before. */
  private void replace(Kind kind, int router, String subject, int detail) {
    end(fault -> fault.is(kind, router) && fault.subject().equals(subject));
    if (detail != 0) {
      begin(kind, router, detail, subject);
    }
  }

  private void begin(Kind kind, int router, int detail, String subject) {
    faults.add(new Fault(kind, router, detail, now, Time.NEVER, subject));
  }

  private void end(Predicate<Fault> which) {
    for (int place = open(which); place >= 0; place = open(which)) {
      endAt(place);
    }
  }

  private void endAt(int place) {
    faults.set(place, faults.get(place).until(now));
  }

  /** The place of the first such fault that has no end yet; -1: there is none. */
  private int open(Predicate<Fault> which) {
    return IntStream.range(0, faults.size())
        .filter(i -> faults.get(i).until() == Time.NEVER && which.test(faults.get(i)))
        .findFirst()
        .orElse(-1);
  }
}
