package dev.sluice.cli.text;

import dev.sluice.api.OpenEnum;
import dev.sluice.api.config.DriftState;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.problem.ProblemListSorter;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.SyncState;
import dev.sluice.api.status.WayState;
import dev.sluice.api.testing.Samples;
import dev.sluice.cli.status.StatusReportFormatterTest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Status reports with problems, for the tests of screens. */
public final class ProblemReports {
  public static final Instant NOW = Instant.parse("2026-11-01T12:00:00Z");

  private ProblemReports() {}

  /** A notice and 199 warnings. */
  public static List<Problem> minor() {
    List<Problem> all = new ArrayList<>();
    all.add(ProblemCode.CONFIG_EDITED.of(Subject.DIRECTOR, "the file was edited", "reload it"));
    for (int i = 1; i < 200; i++) {
      var service = Subject.of(Subject.Kind.SERVICE, "192.0.2." + i + ":443/tcp");
      all.add(
          ProblemCode.SERVERS_DOWN.of(
              service, service.id() + ": 1 of 2 servers is down", "start it"));
    }
    return all.stream().map(p -> p.begunAt(NOW.minusSeconds(7200))).toList();
  }

  /** The minor problems, and last a dead service. */
  public static List<Problem> outage() {
    List<Problem> all = new ArrayList<>(minor());
    var shop = Subject.of(Subject.Kind.SERVICE, "192.0.2.10:80/tcp");
    all.add(
        ProblemCode.SERVICE_DOWN
            .of(shop, "shop is down", "start its servers")
            .begunAt(NOW.minusSeconds(41)));
    return all;
  }

  /** The peer lb2, which has sent the first two groups of these problems. */
  public static StatusReport.Peer peer(String sync, List<Problem> problems) {
    var way = Samples.of(StatusReport.Way.class, WayState.IN_STEP, "");
    List<ProblemGroup> worst = ProblemListSorter.fold(problems).stream().limit(2).toList();
    var state =
        new PeerState(
            "lb2",
            "1.0",
            null,
            OpenEnum.of(SyncState.class, sync),
            "in sync",
            DriftState.SAME,
            0,
            List.of(),
            problems.size(),
            List.of(),
            worst);
    return Samples.of(StatusReport.Peer.class, "192.0.2.2", way, way, 0, 0, 0, state);
  }

  public static StatusReport report(List<Problem> problems, StatusReport.Peer... peers) {
    StatusReport usual = StatusReportFormatterTest.REPORT;
    StatusReport report =
        Samples.of(
            StatusReport.class,
            "1.0",
            1,
            1,
            null,
            usual.startedAt(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            usual.plane(),
            List.of(),
            List.of(),
            usual.vrrpLoop(),
            List.of(),
            Map.of(),
            List.of(peers),
            null,
            List.of());
    return Samples.withProblems(report, problems);
  }
}
