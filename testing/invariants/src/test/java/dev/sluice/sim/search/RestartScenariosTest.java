package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.invariant.RunCoverage;
import dev.sluice.sim.search.Simulator.Detail;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Slow switch ports and planned restarts, which only every fortieth seed has. */
@Tag("rest")
class RestartScenariosTest {
  @Test
  void twoHundredOfTheirSeedsHold() {
    var simulator = new Simulator();
    var coverage = new RunCoverage();
    for (long seed = 23; seed < 200 * 40; seed += 40) {
      var scenario = RandomScenarios.of(seed);
      Simulator.Result result = simulator.play(scenario, Detail.NOTHING);
      assertThat(result.violation())
          .withFailMessage(() -> Search.formatRun(scenario, simulator.play(scenario, Detail.STORY)))
          .isNull();
      coverage.add(result.coverage());
    }
    assertThat(coverage.count(Invariant.SENIORITY)).isGreaterThan(50);
    assertThat(coverage.count(Invariant.RESTART)).isGreaterThan(25);
    assertThat(coverage.count(Invariant.LEASE)).isGreaterThan(15);
  }
}
