package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpSnapshot.Tracker;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.TrackerReading;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TrackerProblemsTest {
  private final List<VrrpSnapshot.Instance> instances = new ArrayList<>();

  private void add(String name, VrrpState state, Tracker... trackers) {
    instances.add(
        new VrrpSnapshot.Instance(
            name,
            state,
            51,
            3,
            "eth0",
            null,
            150,
            145,
            "",
            List.of(),
            List.of(),
            null,
            0,
            Duration.ofSeconds(1),
            Duration.ofSeconds(1),
            true,
            null,
            Instant.EPOCH,
            null,
            Map.of(),
            List.of(),
            List.of(trackers),
            VrrpSnapshot.Election.none(),
            new VrrpSnapshot.Lease(0, false),
            new VrrpSnapshot.Adverts(true, 0, 0, VrrpSnapshot.Copies.NONE, Map.of())));
  }

  private static TrackerReading reading(String word) {
    return switch (word) {
      case "up" -> new TrackerReading.Up();
      case "down" -> new TrackerReading.Down();
      case "pending" -> new TrackerReading.Pending();
      case "unknown" -> new TrackerReading.Unknown();
      default -> new TrackerReading.FileValue(Long.parseLong(word));
    };
  }

  private List<Problem> problems() {
    return VrrpProblems.of(
        new VrrpSnapshot(instances, List.of(), List.of(), false, Map.of()), _ -> false);
  }

  @ParameterizedTest
  @CsvSource({
    "process, -5, false, down, -5, 1",
    "process, -5, false, up, 0, 0",
    "script, 5, false, down, 0, 1",
    "script, 5, false, pending, 0, 0",
    "script, 5, true, up, -5, 1",
    "script, -5, true, up, 0, 1",
    "script, -5, true, down, 5, 0",
    "interface, -5, false, down, -5, 1",
    "bfd, -5, false, unknown, 0, 0",
    "bfd, 0, false, down, 0, 0",
    "file, -5, false, 2, -10, 1",
    "file, 5, false, 2, 10, 0",
    "plane, -254, false, down, -254, 0"
  })
  void aTrackerHasFailedWhileItCostsPriority(
      String kind, int weight, boolean reverse, String standing, int term, int problems) {
    add(
        "web",
        VrrpState.BACKUP,
        new Tracker(
            Source.valueOf(kind.toUpperCase(Locale.ROOT)),
            "x",
            weight,
            reverse,
            reading(standing),
            0,
            "",
            term,
            false,
            false));
    assertThat(problems()).hasSize(problems);
  }

  @Test
  void aProgramThatIsDownIsCriticalOnlyOnAMaster() {
    var dead =
        new Tracker(
            Source.PROGRAM, "nginx", -5, false, reading("down"), 0, "refused", -5, false, false);
    add("mail", VrrpState.BACKUP, dead);
    assertThat(problems()).extracting(Problem::severity).containsExactly(Severity.WARNING);
    add("web", VrrpState.MASTER, dead);
    assertThat(problems()).extracting(Problem::severity).containsExactly(Severity.CRITICAL);
    var life = ProblemLifecycle.raised(ProblemCode.PROGRAM_DOWN, this::problems);

    instances.clear();
    add(
        "web",
        VrrpState.MASTER,
        new Tracker(Source.PROGRAM, "nginx", -5, false, reading("up"), 0, "", 0, false, false));
    life.assertEnded();
  }

  @Test
  void aTrackerOfSeveralInstancesIsOneProblemThatNamesTheMaster() {
    var dead =
        new Tracker(
            Source.PROCESS,
            "nginx",
            -5,
            false,
            reading("down"),
            0,
            "0 processes",
            -5,
            false,
            false);
    add("mail", VrrpState.BACKUP, dead);
    add("web", VrrpState.MASTER, dead);
    assertThat(problems())
        .extracting(Problem::summary)
        .containsExactly(
            "track_process nginx is down (0 processes), which lowers web to priority 145; it is still MASTER");
    var life = ProblemLifecycle.raised(ProblemCode.TRACKER_FAILED, this::problems);

    instances.clear();
    add(
        "web",
        VrrpState.MASTER,
        new Tracker(Source.PROCESS, "nginx", -5, false, reading("up"), 0, "", 0, false, false));
    life.assertEnded();
  }
}
