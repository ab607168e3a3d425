package dev.sluice.director.path;

import static dev.sluice.lvs.symptom.PathProbe.Outcome.FAILED;
import static dev.sluice.lvs.symptom.PathProbe.Outcome.PASSED;
import static dev.sluice.lvs.symptom.PathProbe.Outcome.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.path.ProbeTrial.Stage;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.testing.Blocks;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProbeTrialTest {
  private static final PathProbe CHECKS = new PathProbe(PathProbe.Kind.CHECKS, Blocks.WEB);
  private static final List<InetAddress> SERVER = List.of(Blocks.ip("10.0.0.7"));

  private final ProbeTrial trial = new ProbeTrial(CHECKS, List.of(), 0);
  private long now;

  private Stage after(int rounds, Outcome here, Outcome there) {
    for (int i = 0; i < rounds; i++) {
      now += ClockReading.SECOND;
      var remote = new Result(CHECKS, there, there == PASSED ? SERVER : List.of());
      trial.onRound(new Result(CHECKS, here, List.of()), remote, 1, now);
    }
    return trial.stage;
  }

  @Test
  void aFaultEndsWhenThePeerHasSharedItForTwentySeconds() {
    assertThat(after(3, FAILED, PASSED)).isEqualTo(Stage.FAULT);
    assertThat(after(15, FAILED, FAILED)).isEqualTo(Stage.FAULT);
    assertThat(after(1, FAILED, PASSED)).isEqualTo(Stage.FAULT);
    assertThat(after(20, FAILED, FAILED)).isEqualTo(Stage.FAULT);
    assertThat(after(1, FAILED, FAILED)).isEqualTo(Stage.OVER);
  }

  @Test
  void aFaultOutlastsASilentPeer() {
    assertThat(after(3, FAILED, PASSED)).isEqualTo(Stage.FAULT);
    assertThat(after(60, FAILED, UNKNOWN)).isEqualTo(Stage.FAULT);
  }

  @Test
  void aFaultEndsWhenNoCheckHasRunForTwentySeconds() {
    assertThat(after(3, FAILED, PASSED)).isEqualTo(Stage.FAULT);
    assertThat(after(20, UNKNOWN, PASSED)).isEqualTo(Stage.FAULT);
    assertThat(after(1, UNKNOWN, PASSED)).isEqualTo(Stage.OVER);
  }

  @Test
  void theNextRoundChecksTheServersThatPassOnThePeer() {
    assertThat(after(1, FAILED, PASSED)).isEqualTo(Stage.COMPARING);
    assertThat(trial.here().addresses()).isEqualTo(SERVER);
  }
}
