package dev.sluice.vrrp.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.machine.EffectivePriority.Source;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

/** The effective priority is a function of how everything stands, not of how it came to be so. */
class TrackerRulesPropertyTest {
  private record Snapshot(TrackerSpec tracked, TrackerReading reading) {}

  private static List<Snapshot> standings(Random random) {
    List<Snapshot> all = new ArrayList<>();
    for (int i = random.nextInt(1, 12); i > 0; i--) {
      List<Source> sources = List.copyOf(EnumSet.range(Source.SCRIPT, Source.BFD));
      Source source = sources.get(random.nextInt(sources.size()));
      TrackerSpec tracked =
          new TrackerSpec(
              source,
              "t" + i,
              random.nextInt(4) == 0 ? 0 : random.nextInt(-254, 255),
              random.nextBoolean());
      all.add(new Snapshot(tracked, reading(random, source)));
    }
    return all;
  }

  private static TrackerReading reading(Random random, Source source) {
    if (source == Source.FILE) {
      return new TrackerReading.FileValue(
          random.nextBoolean() ? random.nextInt(-9, 10) : random.nextLong());
    }
    return switch (random.nextInt(4)) {
      case 0 -> new TrackerReading.Unknown();
      case 1 -> new TrackerReading.Down();
      default -> new TrackerReading.Up();
    };
  }

  private static InstanceState after(
      InstanceState state, TrackerSpec tracked, TrackerReading reading) {
    return after(state, TrackerRules.eventsFor(tracked, reading, state));
  }

  private static InstanceState after(InstanceState state, List<VrrpMachineEvent> events) {
    InstanceState next = state;
    for (VrrpMachineEvent event : events) {
      if (event instanceof VrrpMachineEvent.PriorityTermSet term) {
        next = next.with(next.priority().with(term.source(), term.name(), term.value()));
      } else if (event instanceof VrrpMachineEvent.FaultRaised(FaultReason reason)) {
        next = next.with(reason);
      } else if (event instanceof VrrpMachineEvent.FaultCleared(FaultReason reason)) {
        next = next.without(reason);
      }
    }
    return next;
  }

  @RepeatedTest(200)
  void orderIndependentBoundedAndReversible(RepetitionInfo run) {
    long seed = run.getCurrentRepetition();
    Random random = new Random(seed);
    int base = random.nextInt(10) == 0 ? 255 : random.nextInt(1, 255);
    InstanceState start =
        InstanceState.initial(SampleInstances.settings().priority(base).build(), VrrpTimers.NONE);
    List<Snapshot> all = standings(random);

    InstanceState straight = start;
    for (Snapshot s : all) {
      straight = after(straight, s.tracked(), s.reading());
    }

    // Another order, with other readings on the way.
    List<Snapshot> shuffled = new ArrayList<>(all);
    Collections.shuffle(shuffled, random);
    InstanceState detour = start;
    for (Snapshot s : shuffled) {
      detour = after(detour, s.tracked(), reading(random, s.tracked().source()));
    }
    Collections.shuffle(shuffled, random);
    for (Snapshot s : shuffled) {
      detour = after(detour, s.tracked(), s.reading());
    }
    assertThat(detour).as("seed %d", seed).isEqualTo(straight);

    int value = straight.priority().value();
    int sum =
        base
            + all.stream()
                .mapToInt(s -> TrackerRules.evaluate(s.tracked(), s.reading()).term())
                .sum();
    assertThat(value)
        .as("seed %d", seed)
        .isEqualTo(base == 255 ? 255 : Math.clamp(sum, 1, 254))
        .isBetween(1, 255);

    InstanceState back = straight;
    for (Snapshot s : shuffled) {
      back = after(back, TrackerRules.eventsForRemoval(s.tracked(), back));
    }
    assertThat(back).as("seed %d", seed).isEqualTo(start);
  }
}
