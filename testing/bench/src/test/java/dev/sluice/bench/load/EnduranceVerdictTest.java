package dev.sluice.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bench.rig.Footprint;
import dev.sluice.lab.ExternalCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EnduranceVerdictTest {
  private final List<Boolean> backs = new ArrayList<>();

  @Test
  void swingsAndBriefPeaksAreLevel() {
    assertThat(passes(i -> sample(200 + i % 30, 110, 48 + i % 3, i == 119 ? 150 : 130))).isTrue();
  }

  @Test
  void eachKindOfLeakFails() {
    assertThat(passes(i -> sample(200 + i / 3, 110, 48, 130))).isFalse();
    assertThat(passes(i -> sample(200, 110 + i / 3, 48, 130))).isFalse();
    assertThat(passes(i -> sample(200, 110, 48 + i / 20, 130))).isFalse();
    assertThat(passes(i -> sample(200, 110, 48, 130 + i / 20))).isFalse();
  }

  @Test
  void aLeakThatBeginsLateFails() {
    assertThat(passes(i -> sample(200, 110, 48, 130 + Math.max(0, i - 105)))).isFalse();
  }

  @Test
  void onePeakAboveTheLimitFails() {
    assertThat(passes(i -> sample(i == 7 ? 402 : 200, 110, 48, 130))).isTrue();
    assertThat(passes(i -> sample(i == 7 ? 403 : 200, 110, 48, 130))).isFalse();
  }

  @Test
  void aRefusedSwitchoverIsRepeatedInTheSameDirection() {
    assertThat(switchesOver(180, 6, 3, 3, 0, 3)).isTrue();
    assertThat(backs).containsExactly(false, false, false, true, true, false, true, false, true);
  }

  @Test
  void aThirdRefusalEndsTheRun() {
    assertThatThrownBy(() -> switchesOver(180, 6, 3, 3, 3)).hasMessageContaining("the reason");
  }

  @Test
  void anErrorIsNotRetried() {
    assertThatThrownBy(() -> switchesOver(180, 6, 1)).hasMessageContaining("the reason");
  }

  @Test
  void aSwitchoverThatIsStillDueFails() {
    assertThat(switchesOver(15, 0, 3)).isFalse();
  }

  @Test
  void aTakeoverWithoutASwitchoverFails() {
    assertThat(switchesOver(180, 7)).isFalse();
  }

  private boolean switchesOver(int steps, int takeovers, int... firstStatuses) {
    var switchovers =
        new SwitchoverSchedule(
            30,
            back -> {
              int status = backs.size() < firstStatuses.length ? firstStatuses[backs.size()] : 0;
              backs.add(back);
              return new ExternalCommand.Result(List.of("switchover"), status, "", "the reason");
            });
    IntStream.rangeClosed(1, steps).forEach(switchovers::atStep);
    var verdict = new EnduranceResult();
    switchovers.check(steps, takeovers, verdict);
    return verdict.isPassed();
  }

  private static boolean passes(IntFunction<Footprint> atStep) {
    List<Footprint> samples = IntStream.range(0, 120).mapToObj(atStep).toList();
    var verdict = new EnduranceResult();
    verdict.requireWithinLimit("a", samples);
    verdict.requireNoGrowth("a", samples);
    return verdict.isPassed();
  }

  private static Footprint sample(int resident, int maps, int threads, int descriptors) {
    return new Footprint(resident, resident, maps, threads, descriptors, Map.of());
  }
}
