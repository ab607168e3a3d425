package dev.sluice.cli.doctor;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.ProblemListSorter;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.ServiceProblemFormatter;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Plane;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.linux.Addresses;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The check of {@code sluice doctor} for whether the running daemon forwards, and has healthy
 * servers to forward to. It reads only the daemon's status.
 */
public final class RunningDaemonCheck {
  private static final int MAX_SERVICES_SHOWN = 20;

  private static final List<ProblemCode> PLANE_PROBLEM_CODES =
      List.of(
          ProblemCode.PLANE_FALLBACK,
          ProblemCode.SYN_PROXY_REFUSED,
          ProblemCode.CONNTRACK_UNAVAILABLE,
          ProblemCode.IPVS_SETTING_REFUSED,
          ProblemCode.IPVS_FOREIGN_ENTRIES,
          ProblemCode.IPVS_SYNC_FAILED,
          ProblemCode.IPVS_SYNC_REJECTED,
          ProblemCode.IPVS_SYNC_OPEN);

  private RunningDaemonCheck() {}

  /**
   * Returns the findings about the data plane and the servers.
   *
   * @param report the daemon's status, or null if no daemon runs
   */
  public static List<DoctorFinding> examine(@Nullable StatusReport report) {
    var findings = new ArrayList<DoctorFinding>();
    if (report != null) {
      checkPlane(report, findings);
      report.problems().stream()
          .filter(p -> PLANE_PROBLEM_CODES.stream().anyMatch(p::is))
          .forEach(p -> findings.add(DoctorFinding.of(DoctorFinding.Level.WARN, "plane", p)));
      checkUnforwardedServices(report, findings);
      checkServers(report.services(), findings);
      report.problems().stream()
          .filter(p ->
              p.is(ProblemCode.SERVICE_UNREACHABLE) && p.subject().kind() == Subject.Kind.ADDRESS)
          .forEach(p -> findings.add(DoctorFinding.of(DoctorFinding.Level.WARN, "clients", p)));
    }
    return findings;
  }

  private static void checkPlane(StatusReport report, List<DoctorFinding> findings) {
    Plane plane = report.plane();
    boolean wanted = !report.services().isEmpty();
    String note = plane.note();
    if (plane.failed() && note != null) {
      findings.add(DoctorFinding.fail("plane", note, report.problems(), ProblemCode.PLANE_FAILED));
    } else if (wanted && plane.kind() == PlaneType.NONE && note != null) {
      findings.add(
          DoctorFinding.warn(
              "plane",
              note,
              "wait until the plane is loaded, or start the daemon without --plane none"));
    }
  }

  /** Reports services that are not forwarded although the data plane works on other interfaces. */
  private static void checkUnforwardedServices(StatusReport report, List<DoctorFinding> findings) {
    if (report.plane().failed() || report.plane().kind() == PlaneType.NONE) {
      return;
    }
    report.services().stream()
        .map(Service::notForwarded)
        .filter(Objects::nonNull)
        .distinct()
        .limit(MAX_SERVICES_SHOWN)
        .forEach(why ->
            findings.add(
                DoctorFinding.fail("plane", why, remedy(report))
                    .covering(ProblemCode.CANNOT_FORWARD)));
  }

  /** Repeats what {@code status} advises, unless that is to ask doctor. */
  private static String remedy(StatusReport report) {
    return report.problems().stream()
        .filter(problem -> problem.is(ProblemCode.CANNOT_FORWARD))
        .map(Problem::remedy)
        .filter(remedy -> !remedy.equals(ProblemCode.CANNOT_FORWARD.remedy().text()))
        .distinct()
        .reduce((one, other) -> one + "; " + other)
        .orElse("fix that, then: sluice reload");
  }

  /** Removes the OK findings that the running daemon contradicts by not forwarding a service. */
  static List<DoctorFinding> withoutContradicted(
      List<DoctorFinding> findings, @Nullable StatusReport report) {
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
        .filter(f -> f.level() != DoctorFinding.Level.OK || !subjects.contains(f.subject()))
        .toList();
  }

  private static void checkServers(List<Service> services, List<DoctorFinding> findings) {
    List<Problem> problems =
        services.stream()
            .flatMap(s -> ServiceProblemFormatter.of(id(s), s).stream())
            .sorted(ProblemListSorter.WORST_FIRST)
            .toList();
    int troubled = problems.size();
    for (Problem p : problems.subList(0, Math.min(MAX_SERVICES_SHOWN, troubled))) {
      boolean down = p.is(ProblemCode.SERVICE_DOWN) || p.is(ProblemCode.SERVICE_BELOW_QUORUM);
      findings.add(
          DoctorFinding.of(down ? DoctorFinding.Level.FAIL : DoctorFinding.Level.WARN, "servers", p)
              .covering(
                  ProblemCode.SERVICE_DOWN,
                  ProblemCode.SERVICE_BELOW_QUORUM,
                  ProblemCode.SERVICE_FAILS_OPEN,
                  ProblemCode.SERVERS_DOWN,
                  ProblemCode.TOO_MANY_SERVERS_UP));
    }
    if (troubled > MAX_SERVICES_SHOWN) {
      findings.add(
          DoctorFinding.warn(
              "servers",
              troubled - MAX_SERVICES_SHOWN + " more services have servers that are down",
              "sluice get servers"));
    } else if (troubled == 0 && !services.isEmpty()) {
      findings.add(DoctorFinding.ok("servers", "no checked server is down"));
    }
  }

  /**
   * Returns the service's identifier in the form that subcommands accept, such as {@code
   * 192.0.2.10:80/tcp}.
   */
  private static String id(Service s) {
    return s.vip().startsWith("fwmark ")
        ? s.vip()
        : Addresses.endpoint(s.vip(), s.port()) + "/" + s.protocol();
  }
}
