package dev.sluice.bfd.simulation;

import static dev.sluice.bfd.simulation.SimulatedClock.MILLI;
import static dev.sluice.bfd.simulation.SimulatedClock.SECOND;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;
import dev.sluice.bfd.BfdSettings.Timing;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdAuthentication;
import dev.sluice.bfd.codec.BfdAuthentication.Kind;
import dev.sluice.bfd.machine.StateChangeCause;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Two sessions in a network that loses, delays, reorders and doubles packets, on machines that
 * stand still; each seed is another story. {@code -Dsluice.bfd.seed=N} runs one alone, {@code
 * -Dsluice.bfd.seeds=N} another number of them.
 */
class PairTest {
  private static final long RUNS = Long.getLong("sluice.bfd.seeds", 500);
  private static final Long ONLY = Long.getLong("sluice.bfd.seed");
  private static final List<Kind> KINDS = List.of(Kind.values());
  private static final long[] MILLIS = {10, 20, 50, 100, 300};

  /** A restarted peer is believed after twice its detection time, which may be 5 s long. */
  private static final long TO_COME_UP = 16 * SECOND;

  private static final class Pair {
    final SimulatedClock world;
    final SimulatedWire there;
    final SimulatedWire back;
    final SimulatedPeer a;
    final SimulatedPeer b;

    Pair(long seed, int leastMultiplier) {
      world = new SimulatedClock(seed);
      there = new SimulatedWire(world);
      back = new SimulatedWire(world);
      Kind kind = KINDS.get(world.random.nextInt(KINDS.size()));
      BfdAuthentication authentication =
          kind == Kind.NONE ? BfdAuthentication.none() : BfdAuthentication.of(kind, 1, "secret");
      boolean passive = world.chance(0.3);
      a = new SimulatedPeer(world, there, settings(leastMultiplier).with(authentication));
      b =
          new SimulatedPeer(
              world, back, settings(leastMultiplier).with(authentication).passive(passive));
      a.start(b);
      b.start(a);
    }

    private BfdSettings settings(int leastMultiplier) {
      return BfdSettings.of(
          "peer", Endpoints.to(InetAddress.ofLiteral("10.0.0.1")), pace(leastMultiplier));
    }

    Timing pace(int leastMultiplier) {
      int multiplier = leastMultiplier + world.random.nextInt(4);
      return new Timing(interval(), interval(), Duration.ofSeconds(1), multiplier, Duration.ZERO);
    }

    private Duration interval() {
      return Duration.ofMillis(MILLIS[world.random.nextInt(MILLIS.length)]);
    }

    List<SimulatedPeer> sides() {
      return List.of(a, b);
    }

    void comeUp() {
      world.pass(TO_COME_UP);
      for (SimulatedPeer side : sides()) {
        demand(side.up(), "both are Up", side);
      }
    }

    void demand(boolean fulfilled, String what, SimulatedPeer side) {
      if (!fulfilled) {
        throw new AssertionError(
            what
                + ": not so for "
                + (side == a ? "a" : "b")
                + " in "
                + side.session().state()
                + " after "
                + side.changes);
      }
    }
  }

  private static LongStream firstSeeds() {
    return ONLY == null ? LongStream.rangeClosed(1, RUNS / 10) : LongStream.of(ONLY);
  }

  private static LongStream otherSeeds() {
    return ONLY == null ? LongStream.rangeClosed(RUNS / 10 + 1, RUNS) : LongStream.empty();
  }

  private static void each(LongStream seeds, LongConsumer story) {
    seeds
        .parallel()
        .forEach(seed -> {
          try {
            story.accept(seed);
          } catch (AssertionError e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
          }
        });
  }

  /** B-18 among others: whatever happened, a healed network is enough. */
  @Test
  void afterAnyTurmoilBothComeUpAndStayUp() {
    turmoil(firstSeeds());
  }

  @Test
  @Tag("rest")
  void afterAnyTurmoilBothComeUpAndStayUpInTheOtherRounds() {
    turmoil(otherSeeds());
  }

  private static void turmoil(LongStream seeds) {
    each(
        seeds,
        seed -> {
          Pair pair = new Pair(seed, 1);
          for (int i = pair.world.random.nextInt(12); i > 0; i--) {
            trouble(pair);
            pair.world.pass(pair.world.between(0, 2 * SECOND));
          }
          pair.there.heal();
          pair.back.heal();
          for (SimulatedPeer side : pair.sides()) {
            side.resettle(side.settings().adminDown(false));
          }
          pair.comeUp();
          int before = pair.a.changes.size() + pair.b.changes.size();
          pair.world.pass(10 * SECOND);
          pair.demand(before == pair.a.changes.size() + pair.b.changes.size(), "stays so", pair.a);
        });
  }

  private static void trouble(Pair pair) {
    SimulatedClock world = pair.world;
    SimulatedPeer side = world.chance(0.5) ? pair.a : pair.b;
    SimulatedWire wire = world.chance(0.5) ? pair.there : pair.back;
    switch (world.random.nextInt(8)) {
      case 0 -> wire.cut = !wire.cut;
      case 1 -> wire.loss = world.random.nextDouble();
      case 2 -> wire.duplicates = world.random.nextDouble();
      case 3 -> wire.mostDelay = world.between(MILLI, 500 * MILLI);
      case 4 -> side.freeze(world.between(MILLI, 3 * SECOND), world.chance(0.5));
      case 5 -> side.restart();
      case 6 -> side.resettle(side.settings().with(pair.pace(1)));
      default -> side.resettle(side.settings().adminDown(world.chance(0.5)));
    }
  }

  /**
   * Out of as many packets as the multiplier says, all but two may be lost: the last may come late.
   */
  @Test
  void whatTheMultiplierToleratesMovesNothing() {
    tolerated(firstSeeds());
  }

  @Test
  @Tag("rest")
  void whatTheMultiplierToleratesMovesNothingInTheOtherRounds() {
    tolerated(otherSeeds());
  }

  private static void tolerated(LongStream seeds) {
    each(
        seeds,
        seed -> {
          Pair pair = new Pair(seed, 3);
          pair.comeUp();
          int before = pair.a.changes.size() + pair.b.changes.size();
          SimulatedClock world = pair.world;
          pair.there.mostLostInRow = pair.a.settings().timing().multiplier() - 2;
          pair.back.mostLostInRow = pair.b.settings().timing().multiplier() - 2;
          if (world.chance(0.5)) {
            pair.there.loss = world.random.nextDouble();
            pair.back.loss = world.random.nextDouble();
            pair.there.duplicates = world.random.nextDouble();
            world.pass(20 * SECOND);
          } else {
            for (int i = 0; i < 10; i++) {
              SimulatedPeer side = world.chance(0.5) ? pair.a : pair.b;
              int multiplier = side.settings().timing().multiplier();
              long nanos = (multiplier - 2) * side.session().txInterval();
              side.freeze(nanos, world.chance(0.5) && harmless(side, nanos));
              world.pass(3 * SECOND);
            }
          }
          pair.demand(before == pair.a.changes.size() + pair.b.changes.size(), "no change", pair.a);
        });
  }

  /**
   * Whether a machine that stood still for so long has lost no more packets than it can bear, or
   * must have noticed: a part of the time it would have slept anyway.
   */
  private static boolean harmless(SimulatedPeer side, long nanos) {
    long interval = side.session().rxInterval();
    return nanos >= side.session().txInterval() + interval
        || nanos <= (side.session().peerMultiplier() - 2) * interval * 3 / 4;
  }

  @Test
  void aDeadPeerIsNoticedWithinTheDetectionTimeAndNotBefore() {
    deadPeer(firstSeeds());
  }

  @Test
  @Tag("rest")
  void aDeadPeerIsNoticedWithinTheDetectionTimeAndNotBeforeInTheOtherRounds() {
    deadPeer(otherSeeds());
  }

  private static void deadPeer(LongStream seeds) {
    each(
        seeds,
        seed -> {
          Pair pair = new Pair(seed, 1);
          pair.comeUp();
          SimulatedClock world = pair.world;
          world.pass(world.between(0, SECOND));
          long cut = world.now();
          long detection = pair.a.session().detectionNanos();
          long interval = pair.a.session().rxInterval();
          pair.back.cut = true;
          world.pass(detection + pair.back.mostDelay);
          pair.demand(!pair.a.up(), "noticed", pair.a);
          SimulatedPeer.Change change = pair.a.changes.getLast();
          pair.demand(change.cause() == StateChangeCause.TIMED_OUT, "by silence", pair.a);
          pair.demand(change.at() - cut >= detection - interval, "not too early", pair.a);
          world.pass(20 * MILLI);
          // One direction works: the peer learns it at once, and not by silence.
          SimulatedPeer.Change theirs = pair.b.changes.getLast();
          pair.demand(theirs.to() != BfdState.UP, "reported", pair.b);
        });
  }
}
