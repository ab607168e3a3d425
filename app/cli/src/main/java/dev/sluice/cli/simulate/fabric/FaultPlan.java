package dev.sluice.cli.simulate.fabric;

import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.simulate.Simulation;
import dev.sluice.cli.simulate.TimedItem;
import dev.sluice.sim.preview.Fabric;
import dev.sluice.sim.preview.NamedFault;
import dev.sluice.sim.preview.NamedFault.Kind;
import dev.sluice.sim.story.Time;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Reads faults from the words of the command line. */
final class FaultPlan {
  private static final int MOST_NAMES = 12;

  private FaultPlan() {}

  /** The faults; a {@code --start} is the end of one. */
  static List<NamedFault> of(Fabric fabric, List<Simulation.Item> items) {
    List<NamedFault> faults = new ArrayList<>();
    List<TimedItem> starts = new ArrayList<>();
    for (Simulation.Item item : items) {
      if (item.option().equals("--start")) {
        starts.add(TimedItem.moment(item.option(), item.text()));
      } else {
        faults.add(fault(fabric, TimedItem.of(item.option(), item.text())));
      }
    }
    starts.sort(Comparator.comparingLong(TimedItem::from));
    starts.forEach(start -> start(fabric, start, faults));
    return faults;
  }

  private static NamedFault fault(Fabric fabric, TimedItem item) {
    Kind kind =
        Arrays.stream(Kind.values())
            .filter(k -> k.option().equals(item.option()))
            .findFirst()
            .orElseThrow(() -> FabricSimulation.onlyForVrrp(item.option()));
    List<Set<String>> sides =
        kind == Kind.PARTITION
            ? sides(fabric, item)
            : List.of(machines(fabric, item, item.what(), kind == Kind.KILL));
    return new NamedFault(
        kind, item.what(), sides, item.from(), item.until() < 0 ? Time.NEVER : item.until());
  }

  /** One whose first word is its start has no power until then. */
  private static void start(Fabric fabric, TimedItem start, List<NamedFault> faults) {
    Set<String> machines = machines(fabric, start, start.what(), true);
    List<NamedFault> earlier =
        faults.stream()
            .filter(f -> f.kind().endsByStart() && f.from() <= start.from())
            .filter(f -> machines.stream().anyMatch(f::hits))
            .toList();
    if (earlier.isEmpty()) {
      faults.add(new NamedFault(Kind.KILL, start.what(), List.of(machines), 0, start.from()));
    }
    for (NamedFault f : earlier) {
      if (f.until() > start.from()) {
        if (!machines.containsAll(f.sides().getFirst())) {
          throw start.bad(
              "'%s %s' cannot be ended for only some of its machines: start %s"
                  .formatted(f.kind().option(), f.who(), f.who()));
        }
        faults.set(
            faults.indexOf(f),
            new NamedFault(f.kind(), f.who(), f.sides(), f.from(), start.from()));
      }
    }
  }

  private static List<Set<String>> sides(Fabric fabric, TimedItem item) {
    List<Set<String>> sides = new ArrayList<>();
    Set<String> named = new HashSet<>();
    for (String side : item.what().split(item.what().contains("/") ? "/" : ",", -1)) {
      Set<String> machines = new HashSet<>();
      for (String name : side.split(",", -1)) {
        machines.addAll(machines(fabric, item, name, true));
        if (!named.add(name)) {
          throw item.bad(name + " is listed twice");
        }
      }
      sides.add(machines);
    }
    if (sides.size() < 2) {
      throw item.bad("name two directors, servers or sites, or more, as in a,b or a,b/c");
    }
    return sides;
  }

  private static Set<String> machines(
      Fabric fabric, TimedItem item, String name, boolean orServer) {
    Set<String> site = fabric.sites().get(name);
    if (site != null) {
      return site;
    }
    if (fabric.directorNames().contains(name)) {
      return Set.of(name);
    }
    Set<String> named = fabric.serversNamed(name);
    if (orServer && !named.isEmpty()) {
      return named;
    }
    try {
      String server = fabric.servers().get(InetAddress.ofLiteral(name));
      if (server != null && orServer) {
        return Set.of(server);
      }
    } catch (IllegalArgumentException _) {
      // It is no address either.
    }
    throw unknown(fabric, item, name, orServer);
  }

  private static CommandException unknown(
      Fabric fabric, TimedItem item, String name, boolean orServer) {
    List<String> known =
        Stream.of(
                fabric.directorNames().stream(),
                fabric.sites().keySet().stream(),
                fabric.servers().values().stream().filter(_ -> orServer))
            .flatMap(names -> names)
            .toList();
    return item.bad(
        "there is no %s '%s' (known: %s%s)"
            .formatted(
                orServer ? "director, site or server" : "director or site",
                name,
                String.join(", ", known.subList(0, Math.min(known.size(), MOST_NAMES))),
                known.size() > MOST_NAMES ? ", ..." : ""));
  }
}
