package dev.sluice.sim.preview;

import static dev.sluice.sim.scenario.SimulationTime.MILLI;

import dev.sluice.sim.preview.CommandLineFault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * Generates one to six random faults for a {@link BgpTopology} from a seed, for {@link
 * RandomRunSummary}. It generates only faults that the options of {@code sluice simulate} can
 * express, so that the user can repeat any run from the command line.
 */
final class BgpFaultGenerator {
  private static final int MAX_FAULTS = 6;

  private final BgpTopology fabric;
  private final SplittableRandom random;
  private final List<String> directors;
  private final List<String> servers;
  private final List<String> sites;
  private final long settleMillis;

  private BgpFaultGenerator(BgpTopology fabric, long seed) {
    this.fabric = fabric;
    random = new SplittableRandom(seed).split();
    directors = fabric.directorNames();
    servers = List.copyOf(fabric.servers().values());
    sites = List.copyOf(fabric.sites().keySet());
    settleMillis = fabric.settleTimeNanos() / MILLI;
  }

  static List<CommandLineFault> of(BgpTopology fabric, long seed) {
    var draw = new BgpFaultGenerator(fabric, seed);
    List<CommandLineFault> faults = new ArrayList<>();
    for (int left = draw.random.nextInt(MAX_FAULTS); left >= 0; left--) {
      faults.add(draw.fault());
    }
    return faults;
  }

  private CommandLineFault fault() {
    // A third of the faults concern servers, because those make the directors' service tables
    // differ.
    if (!servers.isEmpty() && random.nextInt(3) == 0) {
      return switch (random.nextInt(3)) {
        case 0 -> timed(Kind.KILL, any(servers));
        case 1 -> partition(directorOrSite(), List.of(any(servers)));
        default -> partition(directorOrSite(), servers);
      };
    }
    Kind kind = any(List.of(Kind.values()));
    if (kind != Kind.PARTITION) {
      return timed(kind, directorOrSite());
    }
    List<String> others =
        new ArrayList<>(sites.size() > 1 && random.nextBoolean() ? sites : directors);
    String one = others.remove(random.nextInt(others.size()));
    return partition(one, List.of(any(others)));
  }

  private String directorOrSite() {
    return any(!sites.isEmpty() && random.nextInt(3) == 0 ? sites : directors);
  }

  private <T> T any(List<T> of) {
    return of.get(random.nextInt(of.size()));
  }

  private Set<String> hostsOf(List<String> names) {
    return names.stream()
        .flatMap(name -> fabric.sites().getOrDefault(name, Set.of(name)).stream())
        .collect(Collectors.toSet());
  }

  private CommandLineFault partition(String one, List<String> others) {
    return timed(
        Kind.PARTITION,
        one + "/" + String.join(",", others),
        List.of(hostsOf(List.of(one)), hostsOf(others)));
  }

  private CommandLineFault timed(Kind kind, String who) {
    return timed(kind, who, List.of(hostsOf(List.of(who))));
  }

  /**
   * Gives a fault a random start and duration. The duration is drawn on a logarithmic scale from 50
   * ms upward, so that both unnoticeable blips and faults that outlast every timer occur. A quarter
   * of the faults never end.
   */
  private CommandLineFault timed(Kind kind, String who, List<Set<String>> sides) {
    long from = random.nextLong(2 * settleMillis);
    long lasts = (long) (50 * Math.pow(2 * settleMillis / 50.0, Math.sqrt(random.nextDouble())));
    long until = random.nextInt(4) == 0 ? SimulationTime.NEVER : (from + lasts) * MILLI;
    return new CommandLineFault(kind, who, sides, from * MILLI, until);
  }
}
