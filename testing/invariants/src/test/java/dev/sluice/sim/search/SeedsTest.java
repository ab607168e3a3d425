package dev.sluice.sim.search;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.sluice.sim.invariant.Excuse;
import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.invariant.RunCoverage;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.FaultScenario;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random clusters under random faults. */
@Tag("rest")
class SeedsTest {
  private static final int TRACED_SEEDS = 40;

  @Test
  void twoHundredSeedsHold() {
    var _ = assertHold(1, 200);
  }

  private static RunCoverage assertHold(long firstSeed, long seeds) {
    var simulator = new Simulator();
    Search.Outcome outcome = Search.of(simulator, firstSeed, seeds);

    var first = outcome.failures().firstEntry();
    if (first != null) {
      fail(Search.report(simulator, first.getKey(), first.getValue().invariant()));
    }
    return outcome.coverage();
  }

  @Test
  void aThousandMoreHoldAndReachTheStatesThatMatter() {
    RunCoverage coverage = assertHold(201, 1000);
    coverage.add(forceAMoveWithoutSync());

    for (RunCoverage.CoveragePoint landmark : RunCoverage.CoveragePoint.values()) {
      assertThat(coverage.count(landmark)).as("%s", landmark).isGreaterThan(5);
    }
    for (Invariant invariant : Invariant.values()) {
      assertThat(coverage.count(invariant)).as("%s", invariant).isPositive();
    }
    for (Excuse excuse : Excuse.values()) {
      assertThat(coverage.count(excuse)).as("%s", excuse).isPositive();
    }
  }

  /** Random faults need the excuse for this less than once in a thousand seeds. */
  static RunCoverage forceAMoveWithoutSync() {
    return TestScenarios.assertHolds(
        FaultScenario.of(
            1,
            ClusterLayout.of(ClusterLayout.Kind.VRRP, 2, ClusterLayout.Option.CONNECTION_SYNC),
            Fault.of(Fault.Kind.SYNC_FILTERED, 0, 12, 24),
            Fault.of(Fault.Kind.DRAIN, 0, Fault.FORCED, 18, 30)));
  }

  /** Each JVM has its own order in {@code Set.copyOf}, and its own hashes of enums. */
  @Test
  void aSeedGivesTheSameTraceInAnotherJvm() throws Exception {
    compareTraces(1, TRACED_SEEDS / 10);
  }

  @Test
  void aSeedGivesTheSameTraceInAnotherJvmInTheOtherRounds() throws Exception {
    compareTraces(TRACED_SEEDS / 10 + 1, TRACED_SEEDS);
  }

  private static void compareTraces(int first, int last) throws Exception {
    String path =
        System.getProperty("java.class.path")
            + File.pathSeparator
            + System.getProperty("jdk.module.path", "");
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UnlockExperimentalVMOptions",
                "-XX:hashCode=3",
                "--class-path",
                path,
                Traces.class.getName(),
                String.valueOf(first),
                String.valueOf(last))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try {
      List<String> here = Traces.digests(first, last);

      assertThat(other.inputReader(UTF_8).lines()).containsExactlyElementsOf(here);
    } finally {
      other.destroyForcibly();
    }
  }

  /** Prints the length and a hash of each trace. */
  static final class Traces {
    private Traces() {}

    public static void main(String[] words) {
      digests(Integer.parseInt(words[0]), Integer.parseInt(words[1])).forEach(System.out::println);
    }

    static List<String> digests(int first, int last) {
      var simulator = new Simulator();
      List<String> all = new ArrayList<>();
      for (int seed = first; seed <= last; seed++) {
        List<String> lines =
            simulator.play(RandomScenarios.of(seed), Simulator.Detail.TRACE).lines();
        all.add("seed " + seed + ": " + lines.size() + " lines, hash " + lines.hashCode());
      }
      return all;
    }
  }

  @Test
  void theCommandReplaysASeedAndRefusesWrongWords() {
    var text = new ByteArrayOutputStream();
    var out = new PrintStream(text, true, UTF_8);

    assertThat(Main.run(List.of("--seeds", "3", "--first", "7"), out, out)).isZero();
    assertThat(Main.run(List.of("--replay", "7", "--faults", "1"), out, out)).isZero();
    assertThat(Main.run(List.of("--seeds", "many"), out, out)).isEqualTo(2);
    assertThat(Main.run(List.of("--replay", "7", "--faults", "99"), out, out)).isEqualTo(2);

    assertThat(text.toString(UTF_8))
        .contains("seeds 7 to 9: 3 passed, 0 failed", "seed 7: ", "has its plane", "'many' is no");
  }
}
