package dev.sluice.sim.search;

import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A random scenario under construction: the cluster's layout, the faults so far, and the seeded
 * random generator. {@link RandomScenarios} creates one per seed, and {@link RandomFaults} and
 * {@link RandomDrains} add faults to it on the same thread.
 */
final class ScenarioDraft {
  final SplittableRandom random;
  final ClusterLayout layout;
  final List<Fault> faults = new ArrayList<>();

  ScenarioDraft(SplittableRandom random, ClusterLayout layout) {
    this.random = random;
    this.layout = layout;
  }

  /** Adds exactly this fault. */
  void put(Kind kind, int director, int detail, long from, long until) {
    faults.add(new Fault(kind, director, detail, from, until));
  }

  int server() {
    return random.nextInt(layout.servers().size());
  }

  /**
   * Adds a fault with a random detail, and occasionally makes it permanent. The returned fault
   * always has the given end.
   */
  Fault add(Kind kind, int wanted, long from, long until) {
    boolean sides =
        switch (kind) {
          case PARTITION, SPLIT, ADVERTS_FILTERED, SYNC_FILTERED -> true;
          default -> false;
        };
    int director = sides ? Math.min(wanted, layout.directors() - 2) : wanted;
    int servers = layout.servers().size();
    int detail =
        switch (kind) {
          case ONE_WAY ->
              (director + 1 + random.nextInt(layout.directors() - 1)) % layout.directors();
          case SERVER_REMOVED, SERVER_DIES, SERVER_SHUTS_DOWN -> random.nextInt(servers);
          case BLIND -> chance(50) ? Fault.ALL_SERVERS : random.nextInt(servers);
          case CLOCK_STEP -> random.nextInt(-3600, 3600);
          case SWITCHOVER, DRAIN, DRAIN_SITE -> chance(15) ? Fault.FORCED : 0;
          default -> 0;
        };
    boolean forGood = !kind.restarts() ? chance(15) : chance(5);
    var fault = new Fault(kind, director, detail, from, until);
    faults.add(
        forGood && mayStay(fault)
            ? new Fault(kind, director, detail, from, SimulationTime.NEVER)
            : fault);
    return fault;
  }

  /**
   * Returns whether a fault may be permanent, which requires that the cluster can recover despite
   * it. VRRP does not follow the servers' health, and a master learns only by connection sync that
   * its backup can forward.
   */
  private boolean mayStay(Fault fault) {
    return switch (fault.kind()) {
      case POWER_CUT, KILL, STOP, CABLE, TRACKED_LINK, SERVER_DIES, DISK_FULL, CLOCK_STEP -> true;
      case RENAME, SERVER_REMOVED, SERVICE_ADDED, PRIORITY_RAISED -> true;
      case SWITCHOVER, DRAIN, DRAIN_SITE -> true;
      case HOOKS_REFUSED, FORWARDING_OFF ->
          !layout.usesVrrp() || layout.has(Option.CONNECTION_SYNC);
      case BLIND -> !layout.usesVrrp();
      default -> false;
    };
  }

  /**
   * Picks a director. The first one, which usually serves, is picked more often than the others.
   */
  int director() {
    return chance(35) ? 0 : random.nextInt(layout.directors());
  }

  boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  <T> T oneOf(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  long between(double seconds, double andSeconds) {
    return random.nextLong((long) (seconds * 1000), (long) (andSeconds * 1000))
        * SimulationTime.MILLI;
  }
}
