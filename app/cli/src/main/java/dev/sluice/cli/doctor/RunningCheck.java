package dev.sluice.cli.doctor;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Problems;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.ServerTrouble;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Plane;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.linux.Addresses;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Whether the running daemon forwards, and has servers to forward to. */
public final class RunningCheck {
  /** So many services are named. */
  private static final int NAMED = 20;

  private static final List<ProblemCode> OF_IPVS =
      List.of(
          ProblemCode.IPVS_SETTING_REFUSED,
          ProblemCode.IPVS_FOREIGN_ENTRIES,
          ProblemCode.IPVS_SYNC_FAILED,
          ProblemCode.IPVS_SYNC_REJECTED,
          ProblemCode.IPVS_SYNC_OPEN);

  private RunningCheck() {}

  /**
   * Judges by the daemon's status.
   *
   * @param report null: no daemon runs
   */
  public static List<Finding> examine(@Nullable StatusReport report) {
    var findings = new ArrayList<Finding>();
    if (report != null) {
      plane(report, findings);
      report.problems().stream()
          .filter(p -> OF_IPVS.stream().anyMatch(p::is))
          .forEach(p -> findings.add(Finding.of(Finding.Level.WARN, "plane", p)));
      unforwarded(report, findings);
      servers(report.services(), findings);
      report.problems().stream()
          .filter(p ->
              p.is(ProblemCode.SERVICE_UNREACHABLE) && p.subject().kind() == Subject.Kind.ADDRESS)
          .forEach(p -> findings.add(Finding.of(Finding.Level.WARN, "clients", p)));
    }
    return findings;
  }

  private static void plane(StatusReport report, List<Finding> findings) {
    Plane plane = report.plane();
    boolean wanted = !report.services().isEmpty();
    String note = plane.note();
    if (plane.failed() && note != null) {
      findings.add(Finding.fail("plane", note, report.problems(), ProblemCode.PLANE_FAILED));
    } else if (wanted && plane.kind() == PlaneType.NONE && note != null) {
      findings.add(
          Finding.warn(
              "plane",
              note,
              "wait until the plane is loaded, or start the daemon without --plane none"));
    }
  }

  /** A plane that works on other interfaces has not failed, but clients get no answer. */
  private static void unforwarded(StatusReport report, List<Finding> findings) {
    if (report.plane().failed() || report.plane().kind() == PlaneType.NONE) {
      return;
    }
    report.services().stream()
        .map(Service::notForwarded)
        .filter(Objects::nonNull)
        .distinct()
        .limit(NAMED)
        .forEach(why ->
            findings.add(
                Finding.fail("plane", why, "fix that, then: sluice reload")
                    .covering(ProblemCode.CANNOT_FORWARD)));
  }

  /** Drops the good news about the machine that the running daemon contradicts. */
  static List<Finding> withoutContradicted(List<Finding> findings, @Nullable StatusReport report) {
    if (report == null
        || report.plane().kind() == PlaneType.NONE
        || report.services().stream().allMatch(s -> s.notForwarded() == null)) {
      return findings;
    }
    var subjects = new HashSet<>(List.of("plane", "clients"));
    report.plane().interfaces().stream()
        .filter(i -> i.hook() == null)
        .forEach(i -> subjects.add(i.name()));
    return findings.stream()
        .filter(f -> f.level() != Finding.Level.OK || !subjects.contains(f.subject()))
        .toList();
  }

  private static void servers(List<Service> services, List<Finding> findings) {
    List<Problem> problems =
        services.stream()
            .flatMap(s -> ServerTrouble.of(id(s), s).stream())
            .sorted(Problems.WORST_FIRST)
            .toList();
    int troubled = problems.size();
    for (Problem p : problems.subList(0, Math.min(NAMED, troubled))) {
      boolean down = p.is(ProblemCode.SERVICE_DOWN) || p.is(ProblemCode.SERVICE_BELOW_QUORUM);
      findings.add(
          Finding.of(down ? Finding.Level.FAIL : Finding.Level.WARN, "servers", p)
              .covering(
                  ProblemCode.SERVICE_DOWN,
                  ProblemCode.SERVICE_BELOW_QUORUM,
                  ProblemCode.SERVICE_FAILS_OPEN,
                  ProblemCode.SERVERS_DOWN));
    }
    if (troubled > NAMED) {
      findings.add(
          Finding.warn(
              "servers",
              troubled - NAMED + " more services have servers that are down",
              "sluice get reals"));
    } else if (troubled == 0 && !services.isEmpty()) {
      findings.add(Finding.ok("servers", "no checked server is down"));
    }
  }

  /** The service as commands take it. */
  private static String id(Service s) {
    return s.vip().startsWith("fwmark ")
        ? s.vip()
        : Addresses.endpoint(s.vip(), s.port()) + "/" + s.protocol();
  }
}
