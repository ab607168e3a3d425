package dev.sluice.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Peer;
import dev.sluice.api.status.StatusReport.Way;
import dev.sluice.api.status.WayState;
import dev.sluice.api.testing.Samples;
import dev.sluice.cli.doctor.DoctorFinding.Level;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PeerSyncCheckTest {
  private static final Way IN_STEP = Samples.of(Way.class, WayState.IN_STEP, "", 7, 80.0);
  private static final Way COMING = Samples.of(Way.class, WayState.SNAPSHOT, "", 7);

  private static List<DoctorFinding> examine(Way taking, Way giving, Problem... problems) {
    return PeerSyncCheck.examine(
        Samples.withProblems(
            report(List.of(), List.of(Samples.of(Peer.class, "192.0.2.2", taking, giving)), null),
            List.of(problems)));
  }

  /** A daemon's report that only has these peers. */
  static StatusReport report(@Nullable String refusal) {
    return report(List.of(), List.of(), refusal);
  }

  private static StatusReport report(
      List<String> warnings, List<Peer> peers, @Nullable String refusal) {
    return Samples.of(
        StatusReport.class,
        "0.1",
        1,
        1,
        null,
        "2026-11-01T00:00:00Z",
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        Samples.of(StatusReport.Plane.class, PlaneType.XDP, "auto", false, List.of(), Map.of()),
        List.of(),
        warnings,
        new StatusReport.VrrpLoop(true, 1, 1, 1, 1, Map.of(), 0, null, null),
        List.of(),
        Map.of(),
        peers,
        refusal,
        List.of());
  }

  @Test
  void passesOnlyWhenBothDirectionsAreInSync() {
    assertThat(examine(IN_STEP, IN_STEP))
        .extracting(DoctorFinding::level)
        .containsExactly(Level.OK);
    assertThat(examine(COMING, IN_STEP))
        .extracting(DoctorFinding::level)
        .containsExactly(Level.WARN);
    assertThat(examine(IN_STEP, COMING))
        .extracting(DoctorFinding::level)
        .containsExactly(Level.WARN);
  }

  @Test
  void whatTheDaemonWarnsOfIsNoPromise() {
    assertThat(
            examine(
                IN_STEP,
                IN_STEP,
                ProblemCode.CONFIG_EDITED.of(Subject.DIRECTOR, "something else"),
                ProblemCode.PEER_SERVER_UNKNOWN.of(Subject.DIRECTOR, "a server is missing")))
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.level()).isEqualTo(Level.WARN);
          assertThat(finding.fact()).isEqualTo("a server is missing");
        });
  }

  @Test
  void withoutADaemonThereIsNothingToSay() {
    assertThat(PeerSyncCheck.examine(null)).isEmpty();
  }
}
