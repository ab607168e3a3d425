package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.track.FileNumber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileCheckTest {
  @TempDir Path folder;

  private static Checker.FileValue check(Path file, int weight, boolean reverse) {
    return new Checker.FileValue(
        "load",
        file.toString(),
        weight,
        reverse,
        Checks.pace(Duration.ofHours(1), 1, Duration.ofHours(1), false));
  }

  @Test
  void theNumberMovesTheWeightAtOnceWhenTheFileChanges() throws IOException {
    Path file = folder.resolve("load");
    Files.writeString(file, "2\n");
    var recorder = new Recorder();
    try (var engine = CheckEngine.start(recorder)) {
      engine.apply(List.of(new CheckTarget(Checks.id(1, 0), check(file, 10, false))));
      CheckResult first = recorder.first();
      assertThat(first.dynamicWeight()).isEqualTo(20);
      assertThat(first.up()).isTrue();
      // The next round is an hour away: only inotify can tell.
      Files.writeString(file, "-300000000\n");
      CheckResult down = recorder.await(r -> r.outcome() != null && !r.up());
      assertThat(down.evidence())
          .contains("holds -300000000: -3000000000 is below the lowest possible weight");
      Files.writeString(file, "-254\n");
      CheckResult up = recorder.await(r -> r.up() && r.evidence().contains("-254"));
      assertThat(up.dynamicWeight()).isEqualTo(-2540);
    }
  }

  @Test
  void aFileOfWeightZeroTakesTheServerOutFromTheStart() throws IOException {
    Path file = folder.resolve("out");
    Files.writeString(file, "1\n");
    var recorder = new Recorder();
    try (var engine = CheckEngine.start(recorder)) {
      engine.apply(List.of(new CheckTarget(Checks.id(1, 0), check(file, 0, false))));
      assertThat(recorder.first().up()).isFalse();
      Files.writeString(file, "0\n");
      assertThat(recorder.await(r -> r.up() && r.outcome() != null).dynamicWeight()).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0, false, true",
    "1, false, false",
    "-1, false, false",
    "0, true, false",
    "7, true, true"
  })
  void weightZeroMakesTheFileASwitch(String number, boolean reverse, boolean up) {
    CheckOutcome outcome =
        FileCheckAttempt.outcome(check(Path.of("/f"), 0, reverse), FileNumber.of("/f", number), 0);
    assertThat(outcome.passed()).isEqualTo(up);
    assertThat(outcome.evidence()).contains("holds " + number, up ? "up" : "down", "weight 0");
  }

  @Test
  void reverseAndExtremesStayInRange() {
    Path file = Path.of("/f");
    assertThat(
            FileCheckAttempt.outcome(check(file, 3, true), FileNumber.of("/f", "2"), 0)
                .dynamicWeight())
        .isEqualTo(-6);
    assertThat(
            FileCheckAttempt.outcome(
                    check(file, 2_000_000_000, false), FileNumber.of("/f", "99999999999"), 0)
                .dynamicWeight())
        .isEqualTo(Integer.MAX_VALUE);
  }
}
