package dev.sluice.sim.search;

import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import java.util.List;
import java.util.SplittableRandom;

/** Generates scenarios of two machines that are both directors and real servers. */
final class RandomMachines {
  private RandomMachines() {}

  static FaultScenario of(long seed) {
    var random = new SplittableRandom(seed);
    ClusterLayout layout =
        ClusterLayout.of(
            ClusterLayout.Kind.VRRP,
            2,
            Option.SERVERS_ON_DIRECTORS,
            Option.CONNECTION_SYNC,
            Option.SHARE_CHANGES,
            Option.FAST_ADVERTS,
            random.nextBoolean() ? Option.SYNC_GROUP : Option.CROSSED);
    var draft = new ScenarioDraft(random, layout);
    long from = draft.between(20, 24);
    if (draft.chance(30)) {
      Kind change = draft.oneOf(List.of(Kind.DRAIN_SERVER, Kind.WEIGHT_ZERO, Kind.SWITCHOVER));
      draft.put(
          change,
          draft.director(),
          change == Kind.SWITCHOVER ? 0 : draft.server(),
          from,
          from + draft.between(5, 15));
    } else if (draft.chance(30)) {
      // The checks may not notice a boot, and the server is up long before the daemon.
      int machine = draft.director();
      long boot = from + draft.between(1, 15);
      if (draft.chance(75)) {
        draft.put(Kind.POWER_CUT, machine, 0, from, boot);
      }
      draft.put(Kind.KILL, machine, 0, from, boot + draft.between(3, 40));
      if (draft.chance(40)) {
        long restart = draft.between(0, 15) + from;
        draft.put(Kind.KILL, 1 - machine, 0, restart, restart + draft.between(0.2, 1));
      }
    } else {
      drainMachine(draft, from);
    }
    return FaultScenario.of(seed, layout).with(draft.faults);
  }

  /** Drains a machine, and usually lets one of the two machines fail or reboot meanwhile. */
  private static void drainMachine(ScenarioDraft draft, long from) {
    int machine = draft.director();
    long fails = from + draft.between(8, 12);
    long returns = fails + draft.between(24, 30);
    draft.put(Kind.DRAIN, machine, Fault.MACHINE, from, returns + draft.between(32, 36));
    switch (draft.random.nextInt(6)) {
      case 0 -> draft.put(Kind.POWER_CUT, machine, 0, fails, returns);
      case 1 -> {
        // The switch port forwards only some seconds after the boot.
        draft.put(Kind.POWER_CUT, machine, 0, fails, returns);
        draft.put(Kind.ISOLATION, machine, 0, fails, returns + draft.between(3, 8));
      }
      case 2 -> draft.put(Kind.POWER_CUT, 1 - machine, 0, fails, returns);
      case 3 -> draft.put(Kind.SERVER_DIES, 0, 1 - machine, fails, returns);
      case 4 -> draft.put(Kind.KILL, draft.director(), 0, from + draft.between(2.5, 6), fails);
      default -> {}
    }
  }
}
