package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("rest")
class DemoOutputTest {
  private static Probe.Sample answered(long millis) {
    return new Probe.Sample(0, millis * 1_000_000, "south-web1", "", 0);
  }

  @Test
  void requestsThatOutlastAnOutageAreSaidToHaveWaited() {
    var failed = new Probe.Sample(0, 2_000_000_000L, null, "timeout", 0);
    assertThat(DemoOutput.requests(List.of(answered(3), answered(210), answered(1_020), failed)))
        .isEqualTo("1 of 4 requests failed, 2 waited up to 1.0 s");
    assertThat(DemoOutput.requests(List.of(answered(3)))).isEqualTo("0 of 1 requests failed");
  }

  @Test
  void oneFailedRequestFailsAStep() {
    assertThatThrownBy(() -> DemoOutput.noneFailed(List.of(answered(3), failed(0, "reset"))))
        .hasMessageStartingWith("1 of 2 requests failed");
  }

  @Test
  void onlyARequestUnderWayDiesWithItsServer() {
    assertThat(failed(95, "Connection reset").diedWithServer(100, 110)).isTrue();
    assertThat(
            List.of(
                failed(80, "Connection reset"),
                failed(111, "Connection reset"),
                failed(95, ProbeClient.REFUSED),
                failed(95, ProbeClient.TIMEOUT)))
        .noneMatch(sample -> sample.diedWithServer(100, 110));
  }

  private static Probe.Sample failed(long startNanos, String detail) {
    return new Probe.Sample(startNanos, 10, null, detail, 0);
  }
}
