package dev.sluice.sim.search;

import dev.sluice.sim.cluster.SimulatedDelaysAndLoss;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Generates the scenario of a seed: the cluster's layout, the simulated delays and the faults. The
 * same seed always gives the same scenario.
 *
 * <p>Each scenario has one theme, such as a split brain or an upgrade, and most have little else.
 * Every further fault opens a window in which losses are excused, and a wrong decision could hide
 * there.
 */
public final class RandomScenarios {
  private final SplittableRandom random;
  private final Set<Option> options = EnumSet.noneOf(Option.class);

  private enum Theme {
    FAULTS(12),
    LASTING_COMMAND(4),
    WITHDRAWAL(2),
    DISCOVERY(1),
    RELAY(3),
    SPLIT(4),
    PATCH(4),
    HANDICAP(6),
    QUORUM(5),
    RETURN(11),
    BLOCKED_PORT(3),
    UPGRADE(5),
    COMMANDS(6),
    SERVERS(4),
    CHANGES(6),
    DEPLOYMENT(11),
    LOCAL_CHANGE(2),
    LAST_SERVER(2),
    SITES(4),
    SITE_BY_DNS(2),
    KUBERNETES(3);

    private final int percent;

    Theme(int percent) {
      this.percent = percent;
    }

    static Theme of(int percentile) {
      int sum = 0;
      for (Theme theme : values()) {
        sum += theme.percent;
        if (percentile < sum) {
          return theme;
        }
      }
      throw new IllegalArgumentException("the themes add up to " + sum);
    }
  }

  private RandomScenarios(long seed) {
    random = new SplittableRandom(seed);
  }

  /** Always the same story for a seed. */
  public static FaultScenario of(long seed) {
    if (seed % 40 == 7) {
      return new RandomScenarios(seed).generateImpairments(seed);
    }
    if (seed % 25 == 14) {
      return RandomMachines.of(seed);
    }
    if (seed % 25 == 9) {
      return RandomPaths.of(seed);
    }
    if (seed % 40 == 23) {
      return withFilteredProtocol(new RandomScenarios(seed).generateRestart(seed));
    }
    FaultScenario plain = withMissedRollout(new RandomScenarios(seed).generate(seed));
    if (seed % 8 == 3 && fitsIpvs(plain.layout())) {
      FaultScenario ipvs = with(Option.IPVS, plain);
      return withFilteredProtocol(seed % 3 == 0 ? with(Option.MIXED_PLANES, ipvs) : ipvs);
    }
    return withFilteredProtocol(withSlowWorld(withFilteredRecords(withRedispatch(plain))));
  }

  private static boolean fitsIpvs(ClusterLayout layout) {
    return Stream.of(Option.FULL_NAT, Option.SLOPPY_TCP, Option.KUBERNETES).noneMatch(layout::has);
  }

  /**
   * Lets a firewall drop IP protocol 112 (VRRP) in some scenarios whose adverts also travel as UDP
   * copies. If the sync port were closed too, that would be {@code ADVERTS_FILTERED}. Uses a
   * separate random stream.
   */
  private static FaultScenario withFilteredProtocol(FaultScenario scenario) {
    var random = new SplittableRandom(scenario.seed() + 112).split();
    ClusterLayout layout = scenario.layout();
    if (!layout.usesVrrp()
        || !layout.has(Option.CONNECTION_SYNC)
        || layout.has(Option.NO_RECORDS)
        || layout.has(Option.VIRTUAL_MAC)
        || scenario.faults().stream().anyMatch(fault -> fault.kind() == Fault.Kind.SYNC_FILTERED)
        || scenario.faults().isEmpty()
        || random.nextInt(100) >= 25) {
      return scenario;
    }
    long firstFault = scenario.faults().stream().mapToLong(Fault::from).min().orElseThrow();
    List<Fault> faults = new ArrayList<>(scenario.faults());
    faults.add(
        new Fault(
            Fault.Kind.PROTOCOL_FILTERED,
            random.nextInt(layout.directors()),
            random.nextBoolean() ? Fault.INCOMING : 0,
            random.nextBoolean() ? 0 : random.nextLong(firstFault + 1),
            SimulationTime.NEVER));
    return scenario.with(faults);
  }

  /** Lets some directors miss a rollout while they are down. Uses a separate random stream. */
  private static FaultScenario withMissedRollout(FaultScenario scenario) {
    var random = new SplittableRandom(scenario.seed() + 5).split();
    Fault away = scenario.faults().size() == 1 ? scenario.faults().getFirst() : null;
    if (away == null
        || !away.kind().restarts()
        || away.until() == SimulationTime.NEVER
        || !scenario.layout().has(Option.CONNECTION_SYNC)
        || random.nextBoolean()) {
      return scenario;
    }
    long at = (away.from() + away.until()) / 2;
    long until = away.until() + random.nextLong(5, 30) * SimulationTime.SECOND;
    int how = random.nextBoolean() ? Fault.BY_HAND : 0;
    return scenario.with(
        List.of(away, new Fault(Fault.Kind.LEFT_OUT, away.director(), how, at, until)));
  }

  /**
   * Makes gateways and routers slow to follow a move in some scenarios. Layouts with a virtual MAC
   * are exempt, because a switch learns that from the first frame. Uses a separate random stream.
   */
  private static FaultScenario withSlowWorld(FaultScenario scenario) {
    var random = new SplittableRandom(scenario.seed() + 3).split();
    return random.nextInt(100) < 15 && !scenario.layout().has(Option.VIRTUAL_MAC)
        ? scenario.withFollowDelay(random.nextLong(500, 5_000) * SimulationTime.MILLI)
        : scenario;
  }

  /** Every fifth cluster with sync has to do without records, as with an older peer. */
  private static FaultScenario withFilteredRecords(FaultScenario scenario) {
    return scenario.seed() % 5 == 0 && scenario.layout().has(Option.CONNECTION_SYNC)
        ? with(Option.NO_RECORDS, scenario)
        : scenario;
  }

  private static FaultScenario with(Option option, FaultScenario scenario) {
    ClusterLayout plain = scenario.layout();
    Set<Option> options = EnumSet.of(option);
    options.addAll(plain.options());
    var layout = new ClusterLayout(plain.kind(), plain.directors(), options);
    return new FaultScenario(
        scenario.seed(), layout, scenario.physics(), scenario.responseNanos(), scenario.faults());
  }

  /**
   * Enables {@code redispatch} in some scenarios. Uses a separate random stream, so that the other
   * scenarios do not depend on this step.
   */
  private static FaultScenario withRedispatch(FaultScenario scenario) {
    var random = new SplittableRandom(scenario.seed()).split();
    ClusterLayout plain = scenario.layout();
    boolean deaths = scenario.faults().stream().anyMatch(f -> f.kind() == Fault.Kind.SERVER_DIES);
    if (plain.has(Option.UDP) || random.nextInt(100) >= (deaths ? 50 : 15)) {
      return scenario;
    }
    return with(Option.REDISPATCH, scenario)
        .with(
            scenario.faults().stream().map(f -> random.nextBoolean() ? f.refusing() : f).toList());
  }

  /** Impairs some directors of a VRRP cluster, at about the same time. */
  private FaultScenario generateImpairments(long seed) {
    var draft = new ScenarioDraft(random, layout(Theme.SPLIT));
    Fault.Kind kind = chance(60) ? Fault.Kind.CHECKS_HANG : Fault.Kind.ROUTE_REFUSED;
    long from = draft.between(12, 16);
    long until = from + draft.between(2, 70);
    int first = draft.director();
    boolean all = chance(30);
    boolean corrected = kind == Fault.Kind.ROUTE_REFUSED && chance(40);
    for (int director = 0; director < draft.layout.directors(); director++) {
      if (all || director == first) {
        draft.put(kind, director, 0, from, until);
        if (corrected) {
          draft.put(Fault.Kind.ROUTE_CHANGED, director, 0, until, SimulationTime.NEVER);
        }
      }
    }
    return FaultScenario.of(seed, draft.layout).with(draft.faults);
  }

  /**
   * Lets directors boot behind slow switch ports or without their floating address, or ends a
   * daemon for a planned restart or for long.
   */
  private FaultScenario generateRestart(long seed) {
    boolean slowPort = chance(50);
    boolean lacksBlock = !slowPort && chance(20);
    options.add(Option.CONNECTION_SYNC);
    maybe(Option.EQUAL_PRIORITIES, slowPort ? 100 : lacksBlock ? 0 : 50);
    maybe(Option.FAST_ADVERTS, 70);
    maybe(Option.SYNC_GROUP, 25);
    maybe(Option.UNICAST, 60);
    maybe(Option.FAST_FAILOVER, 20);
    maybe(Option.FLOATING_ADDRESS, lacksBlock ? 100 : 20);
    int directors = slowPort ? 2 + random.nextInt(3) : 2;
    var draft =
        new ScenarioDraft(random, new ClusterLayout(ClusterLayout.Kind.VRRP, directors, options));
    long from = draft.between(12, 16);
    if (slowPort) {
      bootBehindSlowPorts(draft, from);
    } else if (lacksBlock) {
      draft.put(Fault.Kind.POWER_CUT, 0, 0, 0, from);
      draft.put(Fault.Kind.FLOATING_BLOCK_REMOVED, 0, 0, 1, from + draft.between(5, 40));
    } else if (chance(75)) {
      long until = from + (chance(60) ? draft.between(0.2, 7) : draft.between(7, 15));
      draft.put(Fault.Kind.KILL, draft.director(), Fault.PLANNED_RESTART, from, until);
    } else {
      draft.put(Fault.Kind.KILL, draft.director(), 0, from, from + draft.between(11, 20));
    }
    return FaultScenario.of(seed, draft.layout).with(draft.faults);
  }

  /** All directors but one are off, perhaps from the start, and then boot at their own pace. */
  private void bootBehindSlowPorts(ScenarioDraft draft, long from) {
    int survivor = random.nextInt(draft.layout.directors());
    long off = chance(30) ? 0 : from;
    long firstBoot = from + draft.between(8, 12);
    long uplinkOpens = firstBoot + draft.between(5, 30);
    for (int director = 0; director < draft.layout.directors(); director++) {
      if (director != survivor) {
        long boot = firstBoot + draft.between(0, 4);
        boolean shares = chance(50);
        long opens = shares || chance(50) ? uplinkOpens : boot + draft.between(1, 30);
        draft.put(Fault.Kind.POWER_CUT, director, 0, off, boot);
        draft.put(Fault.Kind.ISOLATION, director, shares ? Fault.SHARED_UPLINK : 0, off, opens);
      }
    }
  }

  private FaultScenario generate(long seed) {
    Theme theme = Theme.of(random.nextInt(100));
    var draft = new ScenarioDraft(random, layout(theme));
    var physics =
        new SimulatedDelaysAndLoss(
            100_000,
            draft.oneOf(List.of(100_000L, 2 * SimulationTime.MILLI)),
            0,
            draft.oneOf(
                List.of(
                    SimulationTime.MILLI, 20 * SimulationTime.MILLI, 100 * SimulationTime.MILLI)),
            draft.between(0.1, 2),
            0.001);
    long answer = chance(25) ? draft.between(0.5, 1.9) : 0;
    draw(theme, draft);
    if (draft.layout.has(Option.FLOATING_ADDRESS)) {
      draft.faults.replaceAll(RandomScenarios::withTimeToStop);
    }
    draft.faults.sort(Comparator.comparingLong(Fault::from));
    return new FaultScenario(seed, draft.layout, physics, answer, draft.faults);
  }

  /**
   * Makes a stop last long enough for the wait for the provider, because the invariants treat the
   * end of a stop as the next start.
   */
  private static Fault withTimeToStop(Fault fault) {
    long until = Math.max(fault.until(), fault.from() + 20 * SimulationTime.SECOND);
    return fault.kind() == Fault.Kind.STOP
        ? new Fault(
            fault.kind(), fault.director(), fault.detail(), fault.from(), until, fault.subject())
        : fault;
  }

  private void draw(Theme theme, ScenarioDraft draft) {
    var faults = new RandomFaults(draft);
    var drains = new RandomDrains(draft);
    long at = draft.between(8, 12);
    switch (theme) {
      case FAULTS -> faults.episodes(1 + random.nextInt(3), chance(12) ? 0 : at);
      case LASTING_COMMAND -> {
        if (chance(70)) {
          drains.deploy(at);
        } else {
          faults.lastingCommand(at);
        }
        faults.interrupt(draft.faults.getFirst());
      }
      case WITHDRAWAL -> faults.withdraw(at);
      case DISCOVERY -> drains.replaceServer(at);
      case RELAY -> faults.relay(at);
      case SPLIT -> faults.split(at);
      case PATCH -> faults.patch(at);
      case HANDICAP -> faults.lastingHandicap(at);
      case QUORUM -> faults.loseQuorum(at);
      case RETURN -> faults.comeBack(at);
      case BLOCKED_PORT -> faults.blockPort(at);
      case UPGRADE -> faults.upgrade(at);
      case COMMANDS -> faults.commands(at);
      case SERVERS -> drains.failServers(at);
      case CHANGES -> {
        faults.episodes(1 + random.nextInt(3), at);
        faults.changes();
      }
      case DEPLOYMENT -> drains.deploy(at);
      case LOCAL_CHANGE -> drains.overrule(at);
      case LAST_SERVER -> drains.drainAll(at);
      case SITES -> drains.drainSites(at);
      case SITE_BY_DNS -> drains.drainSiteByDns(at);
      case KUBERNETES -> faults.kubernetes();
    }
    if (theme != Theme.KUBERNETES && chance(35)) {
      faults.episodes(1, at + draft.between(-3, 10));
    }
  }

  private ClusterLayout layout(Theme theme) {
    ClusterLayout.Kind kind =
        switch (theme) {
          case QUORUM, SITE_BY_DNS, SPLIT, BLOCKED_PORT -> ClusterLayout.Kind.VRRP;
          case SITES -> ClusterLayout.Kind.SITES;
          case WITHDRAWAL -> chance(65) ? ClusterLayout.Kind.ANNOUNCE : ClusterLayout.Kind.SITES;
          case KUBERNETES, PATCH ->
              chance(50) ? ClusterLayout.Kind.VRRP : ClusterLayout.Kind.ANNOUNCE;
          default ->
              chance(68)
                  ? ClusterLayout.Kind.VRRP
                  : chance(70) ? ClusterLayout.Kind.ANNOUNCE : ClusterLayout.Kind.SITES;
        };
    boolean vrrp = kind == ClusterLayout.Kind.VRRP;
    int directors = chance(vrrp ? 78 : 55) ? 2 : chance(80) ? 3 : 4 + random.nextInt(3);
    if (theme == Theme.KUBERNETES) {
      return ClusterLayout.of(
          kind, Math.min(3, directors), Option.CONNECTION_SYNC, Option.KUBERNETES);
    }
    drawService(kind);
    if (vrrp) {
      drawInstances();
    }
    maybe(Option.SITE_BY_DNS, theme == Theme.SITE_BY_DNS ? 100 : 0);
    if (theme == Theme.DEPLOYMENT && (!vrrp || chance(30))) {
      options.add(Option.SHORT_DRAIN_IDLE);
    }
    if (theme == Theme.DISCOVERY) {
      options.add(Option.DISCOVERY);
    }
    maybe(Option.EAGER_BORROWING, kind == ClusterLayout.Kind.SITES ? 60 : 0);
    if (theme == Theme.SITES) {
      maybe(Option.SITE_QUORUM_OF_TWO, 60);
    }
    maybe(Option.TRACK_QUORUM, theme == Theme.QUORUM ? 100 : vrrp ? 8 : 0);
    maybe(
        Option.HA_SUSPEND,
        vrrp && theme == Theme.COMMANDS && !options.contains(Option.TRACK_QUORUM) ? 20 : 0);
    maybe(
        Option.SHARE_CHANGES,
        switch (theme) {
          case CHANGES, LOCAL_CHANGE, LAST_SERVER -> 100;
          case DEPLOYMENT, RETURN -> 55;
          case LASTING_COMMAND -> 40;
          default -> 5;
        });
    maybe(
        Option.CONNECTION_SYNC,
        options.contains(Option.TRACK_QUORUM) || options.contains(Option.SHARE_CHANGES) ? 100 : 85);
    return new ClusterLayout(kind, directors, options);
  }

  private void drawService(ClusterLayout.Kind kind) {
    maybe(Option.IPV6, 20);
    maybe(Option.UDP, 10);
    maybe(Option.SLOPPY_TCP, kind == ClusterLayout.Kind.VRRP ? 20 : 50);
    maybe(Option.SCHEDULE_ICMP, options.contains(Option.SLOPPY_TCP) ? 60 : 0);
    maybe(Option.INHIBIT_ON_FAILURE, 15);
    maybe(Option.RETRIES, 15);
    maybe(Option.ALPHA, 15);
    maybe(Option.PERSISTENCE, 8);
    if (kind != ClusterLayout.Kind.SITES) {
      maybe(Option.SORRY_SERVER, 8);
      maybe(Option.QUORUM_OF_TWO, 8);
    }
  }

  private void drawInstances() {
    maybe(chance(50) ? Option.NAT : Option.FULL_NAT, 30);
    maybe(chance(60) ? Option.SYNC_GROUP : Option.CROSSED, 35);
    maybe(Option.NOPREEMPT, 15);
    maybe(Option.FAST_FAILOVER, 7);
    maybe(chance(70) ? Option.UNICAST : Option.VIRTUAL_MAC, 50);
    maybe(Option.FAST_ADVERTS, 35);
    maybe(Option.FLOATING_ADDRESS, 12);
  }

  private void maybe(Option option, int percent) {
    if (chance(percent)) {
      options.add(option);
    }
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }
}
