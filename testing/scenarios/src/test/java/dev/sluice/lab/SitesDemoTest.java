package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("rest")
class SitesDemoTest {
  private static Probe.Sample answered(long millis) {
    return new Probe.Sample(0, millis * 1_000_000, "south-web1", "", 0);
  }

  @Test
  void requestsThatOutlastAnOutageAreSaidToHaveWaited() {
    var failed = new Probe.Sample(0, 2_000_000_000L, null, "timeout", 0);
    assertThat(SitesDemo.requests(List.of(answered(3), answered(210), answered(1_020), failed)))
        .isEqualTo("1 of 4 requests failed, 2 waited up to 1.0 s");
    assertThat(SitesDemo.requests(List.of(answered(3)))).isEqualTo("0 of 1 requests failed");
  }
}
