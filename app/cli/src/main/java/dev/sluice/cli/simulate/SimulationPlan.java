package dev.sluice.cli.simulate;

import dev.sluice.sim.preview.DirectorFile;
import dev.sluice.sim.preview.PlannedEvent;
import dev.sluice.sim.preview.PlannedEvent.Planned;
import dev.sluice.sim.preview.VrrpGroup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Reads the events of a simulation from the command line. */
final class SimulationPlan {

  private final VrrpGroup group;
  private final List<Planned> planned = new ArrayList<>();
  private final Set<Integer> startedLater = new HashSet<>();

  SimulationPlan(VrrpGroup group) {
    this.group = group;
  }

  /** All of it by time, with the start of every router that no {@code --start} starts first. */
  List<Planned> planned() {
    List<Planned> all = new ArrayList<>();
    for (int r = 0; r < group.size(); r++) {
      if (!startedLater.contains(r)) {
        all.add(new Planned(0, new PlannedEvent.Start(r)));
      }
    }
    all.addAll(planned);
    all.sort(Comparator.comparingLong(Planned::atNanos));

    return all;
  }

  /** When the last thing happens. */
  long last() {
    return planned.stream().mapToLong(Planned::atNanos).max().orElse(0);
  }

  void kill(String text) {
    TimedItem item = TimedItem.moment("--kill", text);
    routers(item, item.what()).forEach(r -> add(item.from(), new PlannedEvent.Kill(r)));
  }

  void stop(String text) {
    TimedItem item = TimedItem.moment("--stop", text);
    routers(item, item.what()).forEach(r -> add(item.from(), new PlannedEvent.Stop(r)));
  }

  void start(String text) {
    TimedItem item = TimedItem.moment("--start", text);
    routers(item, item.what()).forEach(router -> start(item, router));
  }

  /** A router whose first word is its start is off until then. */
  private void start(TimedItem item, int router) {
    boolean ended =
        planned.stream()
            .anyMatch(p ->
                p.atNanos() <= item.from()
                    && (p.event().equals(new PlannedEvent.Kill(router))
                        || p.event().equals(new PlannedEvent.Stop(router))));
    if (!ended) {
      startedLater.add(router);
    }
    add(item.from(), new PlannedEvent.Start(router));
  }

  void freeze(String text) {
    TimedItem item = TimedItem.of("--freeze", text);
    for (int router : routers(item, item.what())) {
      add(item.from(), new PlannedEvent.Freeze(router, true));
      if (item.until() >= 0) {
        add(item.until(), new PlannedEvent.Freeze(router, false));
      }
    }
  }

  /** {@code a,b}: none of them hears another; {@code a,b/c}: the two sides do not. */
  void partition(String text) {
    TimedItem item = TimedItem.of("--partition", text);
    List<List<Integer>> sides = new ArrayList<>();
    Set<Integer> all = new HashSet<>();
    boolean each = item.what().indexOf('/') < 0;
    for (String side : item.what().split(each ? "," : "/", -1)) {
      List<Integer> routers = new ArrayList<>();
      for (String name : side.split(",", -1)) {
        for (int router : routers(item, name)) {
          if (!all.add(router)) {
            throw item.bad(group.name(router) + " is listed twice");
          }
          routers.add(router);
        }
      }
      sides.add(routers);
    }
    if (sides.size() < 2) {
      throw item.bad("name two routers or more, as in a,b or a,b/c");
    }
    for (int s = 0; s < sides.size(); s++) {
      for (int o = 0; o < sides.size(); o++) {
        if (s != o) {
          List<Integer> other = sides.get(o);
          sides.get(s).forEach(from -> other.forEach(to -> cut(item, from, to)));
        }
      }
    }
  }

  /** {@code a,b}: b no longer hears a. */
  void deaf(String text) {
    TimedItem item = TimedItem.of("--one-way", text);
    String[] names = item.what().split(",", -1);
    if (names.length != 2) {
      throw item.bad("name two routers: in a,b the second receives nothing from the first");
    }
    cut(item, router(item, names[0]), router(item, names[1]));
  }

  private void cut(TimedItem item, int from, int to) {
    add(item.from(), new PlannedEvent.Cut(from, to, true));
    if (item.until() >= 0) {
      add(item.until(), new PlannedEvent.Cut(from, to, false));
    }
  }

  void fault(String text) {
    TimedItem item = TimedItem.of("--fault", text);
    String[] parts = item.what().split(":", 2);
    int router = router(item, parts[0]);
    Set<String> devices = new TreeSet<>();
    group.instances(router).forEach(instance -> devices.addAll(instance.devices()));
    if (parts.length < 2 || !devices.contains(parts[1])) {
      throw item.bad(
          (parts.length < 2 ? "which interface?" : "its configuration does not use " + parts[1])
              + " (known for "
              + parts[0]
              + ": "
              + String.join(", ", devices)
              + ")");
    }
    add(item.from(), new PlannedEvent.Device(router, parts[1], false));
    if (item.until() >= 0) {
      add(item.until(), new PlannedEvent.Device(router, parts[1], true));
    }
  }

  /** {@code a:VI_1:-20}: as if a tracker of that weight spoke. */
  void priority(String text) {
    TimedItem item = TimedItem.of("--priority", text);
    String[] parts = item.what().split(":", -1);
    if (parts.length != 3) {
      throw item.bad("expected ROUTER:INSTANCE:CHANGE, as in a:VI_1:-20");
    }
    int router = router(item, parts[0]);
    if (group.instance(router, parts[1]) == null) {
      throw item.bad(
          parts[0]
              + " has no instance "
              + parts[1]
              + " (it has "
              + String.join(
                  ", ", group.instances(router).stream().map(VrrpGroup.Instance::name).toList())
              + ")");
    }
    int value;
    try {
      value = Integer.parseInt(parts[2]);
    } catch (NumberFormatException e) {
      throw item.bad("'" + parts[2] + "' is not a number");
    }
    if (value < -254 || value > 254) {
      throw item.bad("the change must be between -254 and 254");
    }
    add(item.from(), new PlannedEvent.Priority(router, parts[1], value));
    if (item.until() >= 0) {
      add(item.until(), new PlannedEvent.Priority(router, parts[1], 0));
    }
  }

  private void add(long at, PlannedEvent event) {
    planned.add(new Planned(at, event));
  }

  /** One router, or all of a site. */
  private List<Integer> routers(TimedItem item, String name) {
    List<Integer> named = group.routersOf(name);
    return named.isEmpty() ? List.of(router(item, name)) : named;
  }

  private int router(TimedItem item, String name) {
    List<String> names = group.files().stream().map(DirectorFile::name).toList();
    int router = names.indexOf(name);
    if (router < 0) {
      throw item.bad("there is no router '" + name + "' (known: " + String.join(", ", names) + ")");
    }
    return router;
  }
}
