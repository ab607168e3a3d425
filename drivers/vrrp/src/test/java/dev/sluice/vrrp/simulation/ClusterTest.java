package dev.sluice.vrrp.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Clusters from seeds under the eyes of {@link InvariantChecker}. A failing seed prints itself and
 * the least that must happen for it to fail; {@code -Dsluice.vrrp.seed=N} runs it alone, {@code
 * -Dsluice.vrrp.seeds=N} another number of them.
 */
class ClusterTest {
  private static final long RUNS = Long.getLong("sluice.vrrp.seeds", 10_000);
  private static final long LONG_RUNS = 200_000;

  /**
   * Seeds that once failed.
   *
   * <pre>
   * 1123982  a group that stood still reads that another became master and left again; the member
   *          whose link was dead all the while is released with the others
   * 1179438  the last advert of one that yields, who speaks often, shortens the timers of others;
   *          they drive each other on, for their master speaks too rarely for them
   * 2128637  one that stood still, and again for a moment at the end of its listening: what came
   *          meanwhile waits in its buffer
   * 1196766  a priority that rises while a bid is resisted does not shorten the resistance
   * </pre>
   */
  private static final long[] ONCE_FAILED = {1_123_982, 1_179_438, 1_196_766, 2_128_637};

  @Test
  void everyClusterKeepsTheRules() {
    Long only = Long.getLong("sluice.vrrp.seed");
    judge(only == null ? LongStream.rangeClosed(1, RUNS / 10) : LongStream.of(only));
  }

  @Test
  @Tag("rest")
  void everyClusterKeepsTheRulesInTheOtherRounds() {
    if (Long.getLong("sluice.vrrp.seed") == null) {
      judge(LongStream.rangeClosed(RUNS / 10 + 1, RUNS));
    }
  }

  @Test
  void seedsThatOnceFailedPass() {
    judge(LongStream.of(ONCE_FAILED));
  }

  /** Under a rule that nobody can keep: of a long story only its breach is left. */
  @Test
  void aFailingSeedIsShrunkToAMinimalScenario() {
    ClusterScenario failing =
        LongStream.range(1, 1_000)
            .mapToObj(seed -> ClusterScenarios.of(seed).judgedBy(Immortality::new))
            .filter(scenario -> scenario.steps().size() > 8 && scenario.verdict() != null)
            .findFirst()
            .orElseThrow();
    ClusterScenario least = failing.shrunk();
    // A router that is killed has started before.
    assertThat(least.steps()).hasSizeLessThanOrEqualTo(2);
    assertThat(least.story()).contains(" is killed\n").endsWith("FAILS: nobody may die");
  }

  private static final class Immortality extends InvariantChecker {
    Immortality(ClusterSpec spec, Conditions conditions) {
      super(spec, conditions);
    }

    @Override
    public void happened(long at, ClusterEvent happening) {
      super.happened(at, happening);
      if (happening instanceof ClusterEvent.Killed) {
        throw new Violation("nobody may die");
      }
    }
  }

  @Test
  @Tag("long")
  void manyMoreClustersKeepTheRules() {
    judge(LongStream.rangeClosed(1_000_000, 1_000_000 + LONG_RUNS));
  }

  private static void judge(LongStream seeds) {
    OptionalLong failing =
        seeds.parallel().filter(seed -> ClusterScenarios.of(seed).verdict() != null).findAny();
    if (failing.isPresent()) {
      fail(
          "seed "
              + failing.getAsLong()
              + "\n"
              + ClusterScenarios.of(failing.getAsLong()).shrunk().story());
    }
  }
}
