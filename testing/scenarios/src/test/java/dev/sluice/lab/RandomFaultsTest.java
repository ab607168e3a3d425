package dev.sluice.lab;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.sluice.lab.FaultPlan.Round;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.opentest4j.AssertionFailedError;

/**
 * A pair of directors through random faults: after each round of them all is in its place.
 *
 * <p>{@code -Dsluice.faults.seed=N} plays another seed, {@code -Dsluice.faults.rounds=N} plays so
 * many rounds.
 */
@Tag("netns")
@Tag("xdp")
@Tag("long")
@ExtendWith(LabExtension.class)
class RandomFaultsTest {
  private static final int ROUNDS = 12;
  private static final Duration CALM = Duration.ofMinutes(3);

  /** A daemon that takes a question and never answers would keep the test for ever. */
  private static final Duration MAX_ROUND_DURATION = Duration.ofMinutes(15);

  @Test
  void afterEveryRoundAllIsInItsPlace(Lab lab) throws IOException {
    Requirements.tool("nft", "nftables");
    long seed = Long.getLong("sluice.faults.seed", 550_107);
    List<Round> rounds = FaultPlan.rounds(seed, Integer.getInteger("sluice.faults.rounds", ROUNDS));
    System.out.println("random faults of -Dsluice.faults.seed=" + seed);
    try (var pair = new FaultyPair(lab)) {
      awaitCalm(pair);
      pair.connect();
      for (int i = 0; i < rounds.size(); i++) {
        Round round = rounds.get(i);
        System.out.printf("round %d: %s%n", i + 1, round);
        try {
          assertTimeoutPreemptively(MAX_ROUND_DURATION, () -> play(round, pair));
        } catch (LabException | AssertionFailedError e) {
          throw new AssertionError(
              "-Dsluice.faults.seed=%d, round %d: %s%n%s"
                  .formatted(seed, i + 1, round, e.getMessage()),
              e);
        }
      }
    }
  }

  private static void play(Round round, FaultyPair pair) {
    pair.suffer(round);
    awaitCalm(pair);
    if (round.sparesConnections()) {
      pair.awaitAnswers();
    }
    pair.connect();
  }

  private static void awaitCalm(FaultyPair pair) {
    Await.until(
        "all to be in its place",
        CALM,
        () -> pair.complaints().isEmpty(),
        () -> String.join("\n", pair.complaints()));
  }
}
