package dev.sluice.cli.simulate;

import dev.sluice.sim.preview.PlannedVrrpEvent;
import dev.sluice.sim.preview.PlannedVrrpEvent.Planned;
import dev.sluice.sim.preview.SimulatedDirectorConfig;
import dev.sluice.sim.preview.VrrpTopology;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Parses the fault options of {@code sluice simulate}, such as {@code --kill a@5s}, into the timed
 * events of a VRRP simulation. {@link SimulationLauncher} calls one method for each option, and
 * then takes the events from {@link #events}.
 */
final class VrrpFaultParser {

  private final VrrpTopology group;
  private final List<Planned> events = new ArrayList<>();
  private final Set<Integer> startedLater = new HashSet<>();

  VrrpFaultParser(VrrpTopology group) {
    this.group = group;
  }

  /**
   * Returns all events in time order. Routers start at time 0, unless {@code --start} delays their
   * first start.
   */
  List<Planned> events() {
    List<Planned> all = new ArrayList<>();
    for (int r = 0; r < group.size(); r++) {
      if (!startedLater.contains(r)) {
        all.add(new Planned(0, new PlannedVrrpEvent.Start(r)));
      }
    }
    all.addAll(events);
    all.sort(Comparator.comparingLong(Planned::atNanos));

    return all;
  }

  /** Returns the time of the last planned event, or 0 if there is none. */
  long lastEventNanos() {
    return events.stream().mapToLong(Planned::atNanos).max().orElse(0);
  }

  void kill(String text) {
    FaultOptionValue item = FaultOptionValue.withoutEnd("--kill", text);
    routers(item, item.what()).forEach(r -> add(item.from(), new PlannedVrrpEvent.Kill(r)));
  }

  void stop(String text) {
    FaultOptionValue item = FaultOptionValue.withoutEnd("--stop", text);
    routers(item, item.what()).forEach(r -> add(item.from(), new PlannedVrrpEvent.Stop(r)));
  }

  void start(String text) {
    FaultOptionValue item = FaultOptionValue.withoutEnd("--start", text);
    routers(item, item.what()).forEach(router -> start(item, router));
  }

  /** Plans a start. If the router was not killed or stopped before, it stays off until then. */
  private void start(FaultOptionValue item, int router) {
    boolean ended =
        events.stream()
            .anyMatch(p ->
                p.atNanos() <= item.from()
                    && (p.event().equals(new PlannedVrrpEvent.Kill(router))
                        || p.event().equals(new PlannedVrrpEvent.Stop(router))));
    if (!ended) {
      startedLater.add(router);
    }
    add(item.from(), new PlannedVrrpEvent.Start(router));
  }

  void freeze(String text) {
    FaultOptionValue item = FaultOptionValue.of("--freeze", text);
    for (int router : routers(item, item.what())) {
      add(item.from(), new PlannedVrrpEvent.Freeze(router, true));
      if (item.until() >= 0) {
        add(item.until(), new PlannedVrrpEvent.Freeze(router, false));
      }
    }
  }

  /**
   * Parses {@code --partition}. {@code a,b} separates all named routers from each other, and {@code
   * a,b/c} separates the two sides.
   */
  void partition(String text) {
    FaultOptionValue item = FaultOptionValue.of("--partition", text);
    List<List<Integer>> sides = new ArrayList<>();
    Set<Integer> all = new HashSet<>();
    boolean isolateEach = item.what().indexOf('/') < 0;
    for (String side : item.what().split(isolateEach ? "," : "/", -1)) {
      List<Integer> routers = new ArrayList<>();
      for (String name : side.split(",", -1)) {
        for (int router : routers(item, name)) {
          if (!all.add(router)) {
            throw item.usageError(group.name(router) + " is listed twice");
          }
          routers.add(router);
        }
      }
      sides.add(routers);
    }
    if (sides.size() < 2) {
      throw item.usageError("name two routers or more, as in a,b or a,b/c");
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

  /** Parses {@code --one-way a,b}, with which b receives nothing from a. */
  void oneWay(String text) {
    FaultOptionValue item = FaultOptionValue.of("--one-way", text);
    String[] names = item.what().split(",", -1);
    if (names.length != 2) {
      throw item.usageError("name two routers: in a,b the second receives nothing from the first");
    }
    cut(item, router(item, names[0]), router(item, names[1]));
  }

  /**
   * Plans the loss of all packets in one direction between two routers, for the option's period.
   */
  private void cut(FaultOptionValue item, int from, int to) {
    add(item.from(), new PlannedVrrpEvent.Cut(from, to, true));
    if (item.until() >= 0) {
      add(item.until(), new PlannedVrrpEvent.Cut(from, to, false));
    }
  }

  void fault(String text) {
    FaultOptionValue item = FaultOptionValue.of("--fault", text);
    String[] parts = item.what().split(":", 2);
    int router = router(item, parts[0]);
    Set<String> devices = new TreeSet<>();
    group.instances(router).forEach(instance -> devices.addAll(instance.devices()));
    if (parts.length < 2 || !devices.contains(parts[1])) {
      throw item.usageError(
          (parts.length < 2 ? "which interface?" : "its configuration does not use " + parts[1])
              + " (known for "
              + parts[0]
              + ": "
              + String.join(", ", devices)
              + ")");
    }
    add(item.from(), new PlannedVrrpEvent.Device(router, parts[1], false));
    if (item.until() >= 0) {
      add(item.until(), new PlannedVrrpEvent.Device(router, parts[1], true));
    }
  }

  /** Parses {@code --priority a:VI_1:-20}, which acts like a tracker with that weight. */
  void priority(String text) {
    FaultOptionValue item = FaultOptionValue.of("--priority", text);
    String[] parts = item.what().split(":", -1);
    if (parts.length != 3) {
      throw item.usageError("expected ROUTER:INSTANCE:CHANGE, as in a:VI_1:-20");
    }
    int router = router(item, parts[0]);
    if (group.instance(router, parts[1]) == null) {
      throw item.usageError(
          parts[0]
              + " has no instance "
              + parts[1]
              + " (it has "
              + String.join(
                  ", ", group.instances(router).stream().map(VrrpTopology.Instance::name).toList())
              + ")");
    }
    int value;
    try {
      value = Integer.parseInt(parts[2]);
    } catch (NumberFormatException e) {
      throw item.usageError("'" + parts[2] + "' is not a number");
    }
    if (value < -254 || value > 254) {
      throw item.usageError("the change must be between -254 and 254");
    }
    add(item.from(), new PlannedVrrpEvent.Priority(router, parts[1], value));
    if (item.until() >= 0) {
      add(item.until(), new PlannedVrrpEvent.Priority(router, parts[1], 0));
    }
  }

  private void add(long at, PlannedVrrpEvent event) {
    events.add(new Planned(at, event));
  }

  /**
   * Resolves a name to router indexes: all routers of the site with that name, or else the one
   * router with that name.
   */
  private List<Integer> routers(FaultOptionValue item, String name) {
    List<Integer> named = group.routersOf(name);
    return named.isEmpty() ? List.of(router(item, name)) : named;
  }

  private int router(FaultOptionValue item, String name) {
    List<String> names = group.files().stream().map(SimulatedDirectorConfig::name).toList();
    int router = names.indexOf(name);
    if (router < 0) {
      throw item.usageError(
          "there is no router '" + name + "' (known: " + String.join(", ", names) + ")");
    }
    return router;
  }
}
