package dev.sluice.cli.doctor;

import dev.sluice.api.Remedy;
import dev.sluice.api.status.ServerTrouble;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Plane;
import dev.sluice.api.status.StatusReport.Real;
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

  private RunningCheck() {}

  /**
   * Judges by the daemon's status.
   *
   * @param report null: no daemon runs
   */
  public static List<Finding> examine(@Nullable StatusReport report) {
    var findings = new ArrayList<Finding>();
    if (report != null) {
      plane(report.plane(), !report.services().isEmpty(), findings);
      report.warnings().stream()
          .filter(w -> report.plane().kind().equals("ipvs") && !report.plane().failed())
          .filter(w -> w.startsWith("plane: ") || w.startsWith("lvs_sync_daemon: "))
          .map(w -> w.replaceFirst("^plane: ", ""))
          .forEach(
              w -> findings.add(Finding.warn("plane", Remedy.cut(w), Remedy.in(w).orElse(""))));
      unforwarded(report, findings);
      servers(report.services(), findings);
      report.warnings().stream()
          .filter(warning -> warning.startsWith("virtual_server "))
          .forEach(
              w -> findings.add(Finding.warn("clients", Remedy.cut(w), Remedy.in(w).orElse(""))));
    }
    return findings;
  }

  private static void plane(Plane plane, boolean wanted, List<Finding> findings) {
    String note = plane.note();
    if (plane.failed() && note != null) {
      findings.add(
          Finding.fail(
              "plane", Remedy.cut(note), Remedy.in(note).orElse("fix that, then: sluice reload")));
    } else if (wanted && plane.kind().equals("none") && note != null) {
      findings.add(
          Finding.warn(
              "plane",
              note,
              note.contains("being loaded") ? "wait a moment" : "start it without --plane none"));
    }
  }

  /** A plane that works on other interfaces has not failed, but clients get no answer. */
  private static void unforwarded(StatusReport report, List<Finding> findings) {
    if (report.plane().failed() || report.plane().kind().equals("none")) {
      return;
    }
    report.services().stream()
        .map(Service::notForwarded)
        .filter(Objects::nonNull)
        .distinct()
        .limit(NAMED)
        .forEach(why ->
            findings.add(
                Finding.fail(
                    "plane",
                    Remedy.cut(why),
                    Remedy.in(why).orElse("fix that, then: sluice reload"))));
  }

  /** Drops the good news about the machine that the running daemon contradicts. */
  static List<Finding> withoutContradicted(List<Finding> findings, @Nullable StatusReport report) {
    if (report == null
        || report.plane().kind().equals("none")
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
    int all = 0;
    int troubled = 0;
    for (Service s : services) {
      all++;
      for (String trouble : ServerTrouble.of(s)) {
        if (++troubled <= NAMED) {
          boolean down = s.state().equals("down") || s.state().equals("below_quorum");
          findings.add(
              new Finding(
                  down ? Finding.Level.FAIL : Finding.Level.WARN,
                  "servers",
                  Remedy.cut(trouble),
                  Remedy.in(trouble).orElseGet(() -> first(s))));
        }
      }
    }
    if (troubled > NAMED) {
      findings.add(
          Finding.warn(
              "servers",
              troubled - NAMED + " more services have servers that are down",
              "sluice get reals"));
    } else if (troubled == 0 && all > 0) {
      findings.add(Finding.ok("servers", "no checked server is down"));
    }
  }

  /** The command that says all about the first server that is down. */
  private static String first(Service s) {
    for (Real r : s.reals()) {
      if (r.state().equals("down")) {
        return "sluice why real " + Addresses.endpoint(r.address(), r.port());
      }
    }
    return "sluice why service " + s.vip();
  }
}
