package dev.sluice.report.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.TrafficHistory;
import dev.sluice.director.testing.CountingPlane;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class TrafficRecorderTest {
  private static final int SERVICES = 300;

  private final CountingPlane plane = new CountingPlane(SERVICES, 0);
  private final TrafficRecorder recorder = new TrafficRecorder();
  private Instant now = Instant.parse("2026-12-22T12:00:00Z");

  private void steps(int steps, Runnable each) {
    for (int second = 0; second < steps * TrafficRecorder.STEP_SECONDS; second++) {
      if (second % TrafficRecorder.STEP_SECONDS == 0) {
        each.run();
      }
      plane.tick();
      now = now.plusSeconds(1);
      recorder.tick(plane, now);
    }
  }

  private TrafficHistory of(int service) {
    return Objects.requireNonNull(recorder.of(CountingPlane.key(service).toString()));
  }

  @Test
  void eachStepHasItsRatesAndAnEarlierDaemonsCountsAreNone() {
    plane.count(1, 1_000_000);
    steps(1, () -> {});
    steps(2, () -> plane.count(1, 500));
    steps(1, () -> plane.count(2, 100));
    assertThat(recorder.all())
        .isEqualTo(
            new TrafficHistory(
                null,
                10,
                "2026-12-22T12:00:40Z",
                List.of(0.0, 5.0, 5.0, 1.0),
                List.of(0.0, 50.0, 50.0, 10.0),
                List.of(0.0, 5000.0, 5000.0, 1000.0)));
    assertThat(of(1).packets()).containsExactly(0.0, 50.0, 50.0, 0.0);
    assertThat(recorder.of("192.0.2.9:80/tcp")).isNull();
  }

  @Test
  void aServiceThatComesBackWithItsOldCountsMakesNoPeak() {
    steps(2, () -> plane.count(1, 500));
    var restored = new CountingPlane(SERVICES + 1, 0);
    restored.count(1, 1000);
    restored.count(SERVICES, 1_000_000);
    for (int second = 0; second < TrafficRecorder.STEP_SECONDS; second++) {
      restored.tick();
      recorder.tick(restored, now);
    }
    assertThat(recorder.all().packets()).containsExactly(0.0, 50.0, 0.0);
  }

  @Test
  void anHourIsKept() {
    steps(TrafficSeries.STEPS, () -> plane.count(1, 10));
    steps(5, () -> plane.count(1, 30));
    assertThat(recorder.all().packets())
        .hasSize(TrafficSeries.STEPS)
        .endsWith(1.0, 3.0, 3.0, 3.0, 3.0, 3.0);
  }

  @Test
  void theBusiestServicesHaveTheirOwn() {
    steps(1, () -> {});
    steps(
        3,
        () -> {
          for (int i = 0; i < SERVICES; i++) {
            plane.count(i, i + 1L);
          }
        });
    int kept = 0;
    for (int i = 0; i < SERVICES; i++) {
      kept += recorder.of(CountingPlane.key(i).toString()) == null ? 0 : 1;
    }
    assertThat(kept).isEqualTo(TrafficRecorder.MAX_SERVICES);
    assertThat(of(SERVICES - 1).packets()).endsWith(30.0);
    assertThat(recorder.of(CountingPlane.key(0).toString())).isNull();
  }
}
