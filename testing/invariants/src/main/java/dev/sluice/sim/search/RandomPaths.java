package dev.sluice.sim.search;

import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** Generates scenarios of directors that only half work, and of what merely looks like that. */
final class RandomPaths {
  private RandomPaths() {}

  static FaultScenario of(long seed) {
    var random = new SplittableRandom(seed);
    var draft = new ScenarioDraft(random, layout(random));
    long from = draft.between(20, 24);
    long until = from + draft.between(2, 45);
    if (draft.chance(55)) {
      breakOne(draft, from, until);
    } else {
      mislead(draft, from, until);
    }
    return FaultScenario.of(seed, draft.layout).with(draft.faults);
  }

  private static ClusterLayout layout(SplittableRandom random) {
    Set<Option> options =
        EnumSet.of(Option.CLUSTER, Option.CONNECTION_SYNC, Option.FAST_ADVERTS, Option.RETRIES);
    if (random.nextInt(3) == 0) {
      return new ClusterLayout(ClusterLayout.Kind.ANNOUNCE, random.nextInt(2, 5), options);
    }
    for (Option option : List.of(Option.NAT, Option.NOPREEMPT, Option.REDISPATCH)) {
      if (random.nextInt(4) == 0) {
        options.add(option);
      }
    }
    return new ClusterLayout(ClusterLayout.Kind.VRRP, random.nextInt(4) == 0 ? 3 : 2, options);
  }

  private static void breakOne(ScenarioDraft draft, long from, long until) {
    int director = draft.director();
    int other = (director + 1) % draft.layout.directors();
    breakPath(draft, pathFault(draft), director, from, until);
    switch (draft.random.nextInt(6)) {
      case 0 -> draft.put(Kind.POWER_CUT, other, 0, from + draft.between(0, 15), until + from);
      case 1 -> draft.put(Kind.SYN_FLOOD, other, 0, from - draft.between(0, 5), until);
      case 2 -> {
        if (draft.layout.usesVrrp() && director == 0) {
          draft.put(Kind.DRAIN, other, 0, from - draft.between(3, 5), SimulationTime.NEVER);
        }
      }
      default -> {}
    }
  }

  /** Lets clients fail or vanish, although no director is worse than the others. */
  private static void mislead(ScenarioDraft draft, long from, long until) {
    int directors = draft.layout.directors();
    switch (draft.random.nextInt(4)) {
      case 0 -> {
        Kind kind = pathFault(draft);
        for (int director = 0; director < directors; director++) {
          breakPath(draft, kind, director, from + draft.between(0, 0.3), until);
        }
      }
      case 1 -> {
        for (int server = 0; server < draft.layout.servers().size(); server++) {
          draft.put(Kind.SERVER_DIES, 0, server, from + draft.between(0, 3), until);
        }
      }
      default -> {
        draft.put(Kind.CLIENTS_LEAVE, 0, 0, from, until);
        draft.put(Kind.SYN_FLOOD, draft.director(), 0, from + draft.between(0, 1), until);
      }
    }
    if (draft.chance(30)) {
      long stall = from + draft.between(0, 4);
      draft.put(Kind.SLOW_DIRECTOR, draft.director(), 0, stall, stall + draft.between(0.2, 3));
    }
  }

  private static Kind pathFault(ScenarioDraft draft) {
    return draft.oneOf(List.of(Kind.SOURCE_FILTER, Kind.BLIND, Kind.UPLINK));
  }

  private static void breakPath(
      ScenarioDraft draft, Kind kind, int director, long from, long until) {
    draft.put(kind, director, kind == Kind.BLIND ? Fault.ALL_SERVERS : 0, from, until);
  }
}
