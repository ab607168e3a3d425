package dev.sluice.sync.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sync.SyncEvent;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Two or three directors with random faults between them: in the end each knows all connections.
 */
class SimulationTest {
  private static final int RUNS = 2_000;
  private static final int DISTURBED = 1_000;
  private static final long MILLI = 1_000_000;

  private static int snapshots;
  private static int catchUps;

  @Test
  void allDirectorsConverge() {
    play(0, RUNS / 10);
  }

  @Test
  @Tag("rest")
  void allDirectorsConvergeInTheOtherRounds() {
    play(RUNS / 10, RUNS);
  }

  private static void play(int from, int to) {
    snapshots = 0;
    catchUps = 0;
    for (int seed = from; seed < to; seed++) {
      try {
        new Run(seed).run();
      } catch (AssertionError | IOException | RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    // Both ways into step were taken often.
    assertThat(snapshots).isGreaterThan(to - from);
    assertThat(catchUps).isGreaterThan(to - from);
  }

  private static final class Run {
    final Random random;
    final List<SimulatedPeer> directors = new ArrayList<>();
    final List<Line> lines = new ArrayList<>();
    final boolean loses;
    long now;
    int packets;
    long tables = 10;

    Run(long seed) {
      random = new Random(seed);
      int count = 2 + random.nextInt(2);
      loses = random.nextBoolean();
      for (int i = 0; i < count; i++) {
        directors.add(start(InetAddress.ofLiteral("10.0.0." + (i + 1))));
      }
      for (SimulatedPeer one : directors) {
        for (SimulatedPeer other : directors) {
          if (one != other) {
            lines.add(new Line(random, one, other));
          }
        }
      }
    }

    SimulatedPeer start(InetAddress address) {
      return new SimulatedPeer(random, address, () -> now, Run::count);
    }

    static void count(SyncEvent event) {
      if (event instanceof SyncEvent.InStep inStep) {
        snapshots += inStep.snapshot() ? 1 : 0;
        catchUps += inStep.snapshot() ? 0 : 1;
      }
    }

    void run() throws IOException {
      for (int i = 0; i < DISTURBED; i++) {
        disturb();
        pass();
      }
      lines.forEach(line -> line.cutUntil = 0);
      directors.forEach(director -> director.store.forwards(true));
      for (int calm = 0; calm < 400; ) {
        pass();
        calm = lines.stream().allMatch(Line::inStep) ? calm + 1 : 0;
        assertThat(now).as("it never comes into step").isLessThan(10_000_000 * MILLI);
      }
      for (Line line : lines) {
        var known = line.taking().store.all();
        line.giving()
            .store
            .ours()
            .forEach((client, number) ->
                assertThat(known.get(client)).isNotNull().isGreaterThanOrEqualTo(number));
      }
      if (directors.size() == 2 && !loses) {
        assertThat(directors.getFirst().store.all()).isEqualTo(directors.getLast().store.all());
      }
    }

    void pass() throws IOException {
      now += random.nextInt(40) * MILLI;
      SimulatedPeer scanning = any(directors);
      if (scanning.store.access().store() != null && random.nextInt(3) == 0) {
        scanning.scan();
      }
      for (Line line : lines) {
        line.step(now);
      }
    }

    <T> T any(List<T> of) {
      return of.get(random.nextInt(of.size()));
    }

    void disturb() {
      SimulatedPeer one = any(directors);
      switch (random.nextInt(100)) {
        case 0 -> restarts(one);
        case 1 -> one.store.grows(tables++, loses);
        case 2, 3 -> one.store.forwards(false);
        case 4, 5, 6, 7, 8 -> one.store.forwards(true);
        case 9, 10, 11 -> any(lines).breaks(now);
        case 12 -> any(lines).cutUntil = now + random.nextInt(8_000) * MILLI;
        case 13 -> lines.forEach(line -> line.cutUntil = now + random.nextInt(5_000) * MILLI);
        default -> {
          if (one.store.access().store() != null) {
            one.store.packet(random.nextInt(40), ++packets);
          }
        }
      }
    }

    void restarts(SimulatedPeer old) {
      var next = start(old.address);
      directors.set(directors.indexOf(old), next);
      for (int i = 0; i < lines.size(); i++) {
        Line line = lines.get(i);
        if (line.taking() == old) {
          line.breaks(now);
          lines.set(i, new Line(random, next, line.giving()));
        } else if (line.giving() == old) {
          line.breaks(now);
          line.givenBy(next);
        }
      }
    }
  }
}
