package dev.sluice.api.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ServerTroubleTest {
  private static StatusReport.Real real(int number, String state) {
    var check = new StatusReport.Check("TCP_CHECK", false, "connection refused", 1, null);
    return new StatusReport.Real(
        "10.0.0." + number, 80, 0, 1, state, 0, 0, 0, 0, 0, check, List.of(), false);
  }

  private static List<String> of(String state, StatusReport.Real... reals) {
    return ServerTrouble.of(
        new StatusReport.Service(
            "192.0.2.10",
            80,
            "tcp",
            "rr",
            "DR",
            state,
            1,
            null,
            false,
            0,
            0,
            0,
            List.of(reals),
            false,
            "master",
            0,
            32));
  }

  /** Somebody may have forgotten it. */
  @Test
  void drainedServersAreNamedWhereTheyAreMissing() {
    assertThat(of("down", real(1, "down"), real(2, "draining")))
        .containsExactly(
            "192.0.2.10:80/tcp is down: 1 of 2 servers is down (10.0.0.1: connection refused); an"
                + " operator drains 1 of 2; remedy: sluice undrain service 192.0.2.10:80");
  }

  @Test
  void aDrainIsNoTroubleByItself() {
    assertThat(of("up", real(1, "up"), real(2, "draining"))).isEmpty();
  }
}
