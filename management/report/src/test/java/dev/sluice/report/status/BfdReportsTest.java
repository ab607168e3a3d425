package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.StatusReport;
import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.BfdState;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BfdReportsTest {
  private static final InetAddress PEER = InetAddress.ofLiteral("192.0.2.12");
  private static final Duration INTERVAL = Duration.ofMillis(100);

  /** Why a session is down. */
  private static String reason(long becameUp, @Nullable BfdCounter dropping) {
    return report(BfdState.DOWN, Map.of(BfdCounter.BECAME_UP, becameUp), dropping).reason();
  }

  private static StatusReport.Bfd report(
      BfdState peer, Map<BfdCounter, Long> counters, @Nullable BfdCounter dropping) {
    var session =
        new BfdSnapshot.Session(
            new BfdEvent.Party("other", PEER, false),
            BfdSettings.of(
                "other", BfdSettings.Endpoints.to(PEER), BfdSettings.Timing.every(INTERVAL, 3)),
            BfdState.DOWN,
            Instant.EPOCH,
            BfdDiagnostic.TIMED_OUT,
            peer,
            BfdDiagnostic.NONE,
            1,
            0,
            INTERVAL,
            Duration.ZERO,
            Duration.ZERO,
            null,
            counters,
            "",
            dropping);
    return BfdReports.of(new BfdSnapshot(List.of(session), true, Map.of(), Map.of())).getFirst();
  }

  @Test
  void anotherPasswordIsNoSilence() {
    String expected =
        "packets from 192.0.2.12 arrive but are dropped: the password or the digest does"
            + " not match";
    assertThat(reason(0, BfdCounter.AUTH_FAILED)).isEqualTo(expected);
    assertThat(reason(1, BfdCounter.AUTH_FAILED)).isEqualTo(expected);
  }

  /** As when somebody stops or reloads the neighbour's daemon (RFC 5880 6.8.16). */
  @Test
  void anAdministratorIsNoFailure() {
    Map<BfdCounter, Long> counters =
        Map.of(BfdCounter.BECAME_UP, 3L, BfdCounter.LEFT_UP, 3L, BfdCounter.TAKEN_DOWN, 2L);
    StatusReport.Bfd report = report(BfdState.ADMIN_DOWN, counters, null);
    assertThat(report.flaps()).isOne();
    assertThat(report.reason())
        .isEqualTo("192.0.2.12 shut the session down administratively, which is not a failure");
  }

  @Test
  void silenceIsAFailure() {
    assertThat(reason(0, null)).isEqualTo("was never up");
    assertThat(reason(1, null)).isEqualTo("control detection time expired");
  }
}
