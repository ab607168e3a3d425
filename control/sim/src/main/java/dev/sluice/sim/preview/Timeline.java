package dev.sluice.sim.preview;

import dev.sluice.sim.preview.VrrpGroup.Instance;
import dev.sluice.sim.preview.VrrpGroup.VirtualRouter;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.Action;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Records which router was MASTER when, and warns of what an operator should know. */
public final class Timeline {
  /** More than this often MASTER and no longer, with nothing happening: it flaps. */
  private static final int FLAPS = 1;

  private final VrrpGroup group;
  private final List<VirtualRouter> virtual;
  private final IdentityHashMap<Instance, Integer> indexOf = new IdentityHashMap<>();
  private final List<Line> lines = new ArrayList<>();
  private final List<List<Period>> periods = new ArrayList<>();
  private final List<SortedSet<Integer>> masters = new ArrayList<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private final IdentityHashMap<Instance, Integer> fallen = new IdentityHashMap<>();

  /** Masters that stop in order, and answer for the addresses until another speaks. */
  private final List<Instance> leaving = new ArrayList<>();

  /** Something that happened, or that an instance did about it. */
  public sealed interface Line {
    /** The time since the start. */
    long atNanos();

    /** An event from outside. */
    record Happened(long atNanos, String words) implements Line {}

    /** An instance changed its state. */
    record Changed(long atNanos, Instance instance, VrrpState from, VrrpState to, String cause)
        implements Line {}
  }

  /**
   * The routers that answered for the addresses of a virtual router: its MASTER, or one that was
   * and has stopped, until its successor speaks.
   *
   * @param masters the routers; empty: nobody
   */
  public record Period(long fromNanos, long untilNanos, SortedSet<Integer> masters) {
    public Period {
      masters = Collections.unmodifiableSortedSet(new TreeSet<>(masters));
    }

    /** The duration. */
    public long nanos() {
      return untilNanos - fromNanos;
    }
  }

  Timeline(VrrpGroup group) {
    this.group = group;
    virtual = group.virtualRouters();
    for (int v = 0; v < virtual.size(); v++) {
      periods.add(new ArrayList<>());
      masters.add(new TreeSet<>());
      for (Instance instance : virtual.get(v).instances()) {
        indexOf.put(instance, v);
      }
    }
  }

  /** Notes an event from outside. */
  void happened(long atNanos, String words) {
    lines.add(new Line.Happened(atNanos, words));
    fallen.clear();
  }

  /** A router has lost power, and with it all that it was MASTER of. */
  void killed(long atNanos, int router) {
    group.instances(router).forEach(instance -> master(atNanos, instance, false));
  }

  /** A master says that it leaves, as its daemon stops. */
  void leaves(Instance instance) {
    leaving.add(instance);
  }

  void warn(String warning) {
    warnings.add(warning);
  }

  /** Notes what an instance does. */
  void acted(long atNanos, Instance instance, Action action) {
    int router = instance.router();
    switch (action) {
      case Action.StateChanged(VrrpState from, VrrpState to, String cause) -> {
        lines.add(
            from == VrrpState.INIT ? afterStart(atNanos, router) : lines.size(),
            new Line.Changed(atNanos, instance, from, to, cause));
        master(atNanos, instance, to == VrrpState.MASTER);
        if (from == VrrpState.MASTER && fallen.merge(instance, 1, Integer::sum) > FLAPS) {
          warnings.add(
              instance.name()
                  + " flaps: "
                  + name(router)
                  + " becomes MASTER repeatedly without any fault");
        }
      }
      case Action.Resumed(String cause) -> {
        lines.add(new Line.Changed(atNanos, instance, VrrpState.INIT, VrrpState.MASTER, cause));
        master(atNanos, instance, true);
      }
      case Action.Ended _ -> master(atNanos, instance, false);
      case Action _ -> {}
    }
  }

  /** Where a router's first states go: under its start, before other events of that moment. */
  private int afterStart(long atNanos, int router) {
    int place =
        lines.lastIndexOf(new Line.Happened(atNanos, new PlannedEvent.Start(router).words(group)))
            + 1;
    if (place == 0) {
      return lines.size();
    }
    while (place < lines.size() && lines.get(place) instanceof Line.Changed) {
      place++;
    }
    return place;
  }

  private void master(long at, Instance instance, boolean is) {
    int v = virtualRouter(instance);
    for (Iterator<Instance> all = leaving.iterator(); all.hasNext(); ) {
      Instance left = all.next();
      if (virtualRouter(left) == v && (is || left.router() == instance.router())) {
        all.remove();
        change(v, at, left.router(), false);
      }
    }
    change(v, at, instance.router(), is);
  }

  private int virtualRouter(Instance instance) {
    return Objects.requireNonNull(indexOf.get(instance));
  }

  private void change(int v, long at, int router, boolean is) {
    SortedSet<Integer> before = new TreeSet<>(masters.get(v));
    boolean changed = is ? masters.get(v).add(router) : masters.get(v).remove(router);
    if (changed) {
      close(v, at, before);
    }
  }

  private void close(int v, long at, SortedSet<Integer> masters) {
    List<Period> all = periods.get(v);
    long from = all.isEmpty() ? 0 : all.getLast().untilNanos();
    if (at > from) {
      if (!all.isEmpty() && all.getLast().masters().equals(masters)) {
        from = all.removeLast().fromNanos();
      }
      all.add(new Period(from, at, masters));
    }
  }

  /** Ends the timeline. */
  void end(long atNanos) {
    for (int v = 0; v < virtual.size(); v++) {
      close(v, atNanos, masters.get(v));
      judge(v);
    }
  }

  private void judge(int v) {
    VirtualRouter one = virtual.get(v);
    long served = one.instances().stream().map(Instance::router).distinct().count();
    if (served == 1 && group.size() > 1) {
      warnings.add(
          one.name()
              + " is served by "
              + name(one.instances().getFirst().router())
              + " alone: no other file has virtual_router_id "
              + one.virtualRouterId()
              + " for IPv"
              + one.family()
              + " on "
              + one.link());
    }
    for (Period period : periods.get(v)) {
      if (period.masters().size() > 1 && period.nanos() > handover(one)) {
        warnings.add(
            String.format(
                Locale.ROOT,
                "%s has %d masters (%s) for %s ms from %.3f s",
                one.name(),
                period.masters().size(),
                String.join(", ", period.masters().stream().map(this::name).toList()),
                millis(period.nanos()),
                period.fromNanos() / 1e9));
      }
    }
    if (masters.get(v).isEmpty()) {
      warnings.add(one.name() + " has no master at the end");
    }
    Set<Integer> routers = new HashSet<>();
    for (Instance instance : one.instances()) {
      if (!routers.add(instance.router())) {
        warnings.add(
            name(instance.router())
                + " has virtual_router_id "
                + one.virtualRouterId()
                + " twice on "
                + one.link());
      }
    }
  }

  /** A handover takes the time of a packet: that is no warning. */
  private long handover(VirtualRouter one) {
    return one.instances().stream()
            .mapToLong(instance -> instance.settings().advertIntervalNanos())
            .min()
            .orElse(0)
        / 10;
  }

  /** Milliseconds; a fraction only below 10. */
  public static String millis(long nanos) {
    return nanos < 10_000_000L
        ? String.format(Locale.ROOT, "%.1f", nanos / 1e6)
        : Long.toString(Math.round(nanos / 1e6));
  }

  private String name(int router) {
    return group.name(router);
  }

  /** The virtual routers, in the order of the spec. */
  public List<VirtualRouter> virtualRouters() {
    return virtual;
  }

  /** Everything that happened. */
  public List<Line> lines() {
    return Collections.unmodifiableList(lines);
  }

  /** The MASTER at each time, from the start to the end without a gap. */
  public List<Period> periods(int virtualRouter) {
    return Collections.unmodifiableList(periods.get(virtualRouter));
  }

  /** Times without a master after the first one. */
  public List<Period> outages(int virtualRouter) {
    List<Period> all = periods.get(virtualRouter);
    return all.stream().skip(1).filter(period -> period.masters().isEmpty()).toList();
  }

  /** The masters at the end. */
  public SortedSet<Integer> mastersAtEnd(int virtualRouter) {
    return Collections.unmodifiableSortedSet(masters.get(virtualRouter));
  }

  /** Findings for the operator, in words. */
  public List<String> warnings() {
    return List.copyOf(warnings);
  }
}
