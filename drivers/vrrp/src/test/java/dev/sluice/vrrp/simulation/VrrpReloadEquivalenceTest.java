package dev.sluice.vrrp.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.FaultReason;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.VrrpPhase;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedSet;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Routers that run with one configuration and reload another stand, once all has settled, as if
 * they had been started with the other. Both are made of a seed; {@code -Dsluice.vrrp.seed=N} runs
 * one alone.
 */
class VrrpReloadEquivalenceTest {
  private static final int SEEDS = 500;

  /** Among those that a run draws for itself. */
  private static final int DRAWN = 100;

  /** There are ten routers at most. */
  private static final int PRIORITIES_APART = 23;

  private static final long SECOND = 1_000_000_000L;

  /** An instance's state as an operator sees it. */
  private record Snapshot(
      VrrpState state,
      int priority,
      SortedSet<FaultReason> faults,
      @Nullable InetAddress master,
      int masterPriority,
      long masterInterval) {
    static Snapshot of(InstanceState state) {
      return state.phase() instanceof VrrpPhase.Backup backup
          ? new Snapshot(
              state.kind(),
              state.priority().value(),
              state.faults(),
              backup.master(),
              backup.masterPriority(),
              backup.masterIntervalNanos())
          : new Snapshot(
              state.kind(), state.priority().value(), state.faults(), state.sourceAddress(), 0, 0);
    }
  }

  @Test
  void aReloadLeadsWhereAStartLeads() {
    Long only = Long.getLong("sluice.vrrp.seed");
    long drawn = Long.getLong("sluice.seed", 1_000_000);
    LongStream seeds =
        only != null
            ? LongStream.of(only)
            : LongStream.concat(
                LongStream.rangeClosed(1, SEEDS / 10), LongStream.range(drawn, drawn + DRAWN / 10));
    seeds.parallel().forEach(VrrpReloadEquivalenceTest::compare);
  }

  @Test
  @Tag("rest")
  void aReloadLeadsWhereAStartLeadsInTheOtherRounds() {
    if (Long.getLong("sluice.vrrp.seed") == null) {
      long drawn = Long.getLong("sluice.seed", 1_000_000);
      LongStream seeds =
          LongStream.concat(
              LongStream.rangeClosed(SEEDS / 10 + 1, SEEDS),
              LongStream.range(drawn + DRAWN / 10, drawn + DRAWN));
      seeds.parallel().forEach(VrrpReloadEquivalenceTest::compare);
    }
  }

  private static void compare(long seed) {
    ClusterSpec first = ClusterScenarios.of(seed).spec();
    ClusterSpec second = other(first, new Random(seed));
    long settle = Math.max(settleNanos(first), settleNanos(second));

    Cluster reloaded = started(first, seed);
    reloaded.runUntil(settle);
    for (int r = 0; r < second.routers().size(); r++) {
      List<InstanceSettings> next =
          second.routers().get(r).instances().stream().map(ClusterSpec.Instance::settings).toList();
      reloaded.at(settle + r * SECOND / 10, new ClusterEvent.Reloaded(r, next));
    }
    reloaded.runUntil(3 * settle);
    Cluster fresh = started(second, seed);
    fresh.runUntil(2 * settle);
    assertThat(standings(second, reloaded))
        .as("-Dsluice.vrrp.seed=%d: %s, then %s", seed, first, second)
        .isEqualTo(standings(second, fresh));
  }

  private static Cluster started(ClusterSpec spec, long seed) {
    Cluster cluster = new Cluster(spec, Conditions.perfect(200_000), seed, new Observer() {});
    for (int r = 0; r < spec.routers().size(); r++) {
      cluster.at(0, new ClusterEvent.Started(r));
    }
    return cluster;
  }

  private static List<Snapshot> standings(ClusterSpec spec, Cluster cluster) {
    List<Snapshot> all = new ArrayList<>();
    for (int r = 0; r < spec.routers().size(); r++) {
      for (int i = 0; i < spec.routers().get(r).instances().size(); i++) {
        all.add(Snapshot.of(Objects.requireNonNull(cluster.state(r, i))));
      }
    }
    return all;
  }

  /** Long enough for an election, a conflict and another election. */
  private static long settleNanos(ClusterSpec spec) {
    return spec.routers().stream()
            .flatMap(r -> r.instances().stream())
            .map(ClusterSpec.Instance::settings)
            .mapToLong(s ->
                6L * (s.downTimerAdverts() + 2) * Math.max(s.advertIntervalNanos(), SECOND / 10)
                    + s.preemptDelayNanos())
            .max()
            .orElseThrow()
        + 2 * SECOND;
  }

  /**
   * These routers with other settings, in which it does not matter who came first: all preempt, and
   * no two have one priority.
   */
  private static ClusterSpec other(ClusterSpec spec, Random random) {
    int version = spec.routers().getFirst().instances().getFirst().settings().version();
    long interval =
        version == 2 ? SECOND * (1 + random.nextInt(3)) : SECOND / 100 * (1 + random.nextInt(200));
    int adverts = 2 + random.nextInt(3);
    int best = random.nextInt(254);
    List<ClusterSpec.Router> routers = new ArrayList<>();
    for (ClusterSpec.Router router : spec.routers()) {
      List<ClusterSpec.Instance> instances = new ArrayList<>();
      for (ClusterSpec.Instance instance : router.instances()) {
        InstanceSettings old = instance.settings();
        InstanceSettings next =
            new InstanceSettings(
                old.name(),
                version,
                1 + (best + PRIORITIES_APART * routers.size()) % 254,
                interval,
                adverts,
                random.nextBoolean(),
                true,
                0,
                random.nextInt(4) == 0,
                random.nextInt(4) == 0,
                old.inSyncGroup(),
                old.unicast(),
                old.garp(),
                old.fastRelease(),
                old.fastPreempt(),
                false,
                0,
                old.strict(),
                false);
        instances.add(
            new ClusterSpec.Instance(
                next,
                instance.family(),
                instance.virtualRouterId(),
                instance.link(),
                instance.device(),
                instance.address(),
                instance.peers(),
                instance.secret(),
                instance.trackPrimary(),
                instance.tracked()));
      }
      routers.add(
          new ClusterSpec.Router(
              router.name(),
              instances,
              router.groups(),
              router.clockRate(),
              router.clockOffsetNanos(),
              router.startupDelayNanos()));
    }
    return new ClusterSpec(routers);
  }
}
