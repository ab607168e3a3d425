package dev.sluice.cli.simulate.fabric;

import dev.sluice.api.command.CommandException;
import dev.sluice.cli.simulate.FaultOptionValue;
import dev.sluice.cli.simulate.SimulationLauncher;
import dev.sluice.sim.preview.BgpTopology;
import dev.sluice.sim.preview.CommandLineFault;
import dev.sluice.sim.preview.CommandLineFault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Parses the fault options of {@code sluice simulate}, such as {@code --kill north@30s..60s}, for a
 * {@link FabricSimulation}. It resolves each name to the directors or servers that the fault
 * affects.
 */
final class FabricFaultParser {
  private static final int MAX_NAMES_SHOWN = 12;

  private FabricFaultParser() {}

  /** Returns the faults. A {@code --start} is not a fault of its own, but ends earlier faults. */
  static List<CommandLineFault> of(BgpTopology fabric, List<SimulationLauncher.EventOption> items) {
    List<CommandLineFault> faults = new ArrayList<>();
    List<FaultOptionValue> starts = new ArrayList<>();
    for (SimulationLauncher.EventOption item : items) {
      if (item.option().equals("--start")) {
        starts.add(FaultOptionValue.withoutEnd(item.option(), item.text()));
      } else {
        faults.add(fault(fabric, FaultOptionValue.of(item.option(), item.text())));
      }
    }
    starts.sort(Comparator.comparingLong(FaultOptionValue::from));
    starts.forEach(start -> start(fabric, start, faults));
    return faults;
  }

  private static CommandLineFault fault(BgpTopology fabric, FaultOptionValue item) {
    Kind kind =
        Arrays.stream(Kind.values())
            .filter(k -> k.option().equals(item.option()))
            .findFirst()
            .orElseThrow(() -> FabricSimulation.onlyForVrrp(item.option()));
    List<Set<String>> sides =
        kind == Kind.PARTITION
            ? sides(fabric, item)
            : List.of(resolveHosts(fabric, item, item.what(), kind == Kind.KILL));
    return new CommandLineFault(
        kind,
        item.what(),
        sides,
        item.from(),
        item.until() < 0 ? SimulationTime.NEVER : item.until());
  }

  /** Applies a {@code --start}. A host without an earlier fault is powered off until then. */
  private static void start(
      BgpTopology fabric, FaultOptionValue start, List<CommandLineFault> faults) {
    Set<String> hosts = resolveHosts(fabric, start, start.what(), true);
    List<CommandLineFault> earlier =
        faults.stream()
            .filter(f -> f.kind().endsByStart() && f.from() <= start.from())
            .filter(f -> hosts.stream().anyMatch(f::affects))
            .toList();
    if (earlier.isEmpty()) {
      faults.add(new CommandLineFault(Kind.KILL, start.what(), List.of(hosts), 0, start.from()));
    }
    for (CommandLineFault f : earlier) {
      if (f.until() > start.from()) {
        if (!hosts.containsAll(f.sides().getFirst())) {
          throw start.usageError(
              "'%s %s' cannot be ended for only some of its machines: start %s"
                  .formatted(f.kind().option(), f.who(), f.who()));
        }
        faults.set(
            faults.indexOf(f),
            new CommandLineFault(f.kind(), f.who(), f.sides(), f.from(), start.from()));
      }
    }
  }

  /**
   * Parses the sides of a partition. {@code a,b} separates a from b, and {@code a,b/c} separates c
   * from both.
   */
  private static List<Set<String>> sides(BgpTopology fabric, FaultOptionValue item) {
    List<Set<String>> sides = new ArrayList<>();
    Set<String> named = new HashSet<>();
    for (String side : item.what().split(item.what().contains("/") ? "/" : ",", -1)) {
      Set<String> hosts = new HashSet<>();
      for (String name : side.split(",", -1)) {
        hosts.addAll(resolveHosts(fabric, item, name, true));
        if (!named.add(name)) {
          throw item.usageError(name + " is listed twice");
        }
      }
      sides.add(hosts);
    }
    if (sides.size() < 2) {
      throw item.usageError("name two directors, servers or sites, or more, as in a,b or a,b/c");
    }
    return sides;
  }

  private static Set<String> resolveHosts(
      BgpTopology fabric, FaultOptionValue item, String name, boolean allowServers) {
    Set<String> site = fabric.sites().get(name);
    if (site != null) {
      return site;
    }
    if (fabric.directorNames().contains(name)) {
      return Set.of(name);
    }
    Set<String> named = fabric.serversNamed(name);
    if (allowServers && !named.isEmpty()) {
      return named;
    }
    try {
      String server = fabric.servers().get(InetAddress.ofLiteral(name));
      if (server != null && allowServers) {
        return Set.of(server);
      }
    } catch (IllegalArgumentException _) {
      // The name is not an IP address either, so it is reported as unknown below.
    }
    throw unknown(fabric, item, name, allowServers);
  }

  private static CommandException unknown(
      BgpTopology fabric, FaultOptionValue item, String name, boolean allowServers) {
    List<String> known =
        Stream.of(
                fabric.directorNames().stream(),
                fabric.sites().keySet().stream(),
                fabric.servers().values().stream().filter(_ -> allowServers))
            .flatMap(names -> names)
            .toList();
    return item.usageError(
        "there is no %s '%s' (known: %s%s)"
            .formatted(
                allowServers ? "director, site or server" : "director or site",
                name,
                String.join(", ", known.subList(0, Math.min(known.size(), MAX_NAMES_SHOWN))),
                known.size() > MAX_NAMES_SHOWN ? ", ..." : ""));
  }
}
