package dev.sluice.cli.doctor;

import dev.sluice.api.problem.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The last check of {@code sluice doctor}. It adds the running daemon's problems, which {@code
 * sluice status} lists under Trouble, unless another check has already reported them.
 */
public final class DaemonProblemsCheck {
  private static final String SUBJECT = "daemon";
  private static final int MAX_PROBLEMS_SHOWN = 20;

  private DaemonProblemsCheck() {}

  /**
   * Returns a warning for each problem that no other finding covers. Warnings do not change the
   * exit status.
   *
   * @param problems the running daemon's problems, worst first
   * @param found the findings of all other checks
   */
  public static List<DoctorFinding> examine(List<Problem> problems, List<DoctorFinding> found) {
    Set<DoctorFinding.Covered> covered =
        found.stream().flatMap(f -> f.covers().stream()).collect(Collectors.toSet());
    List<Problem> missing =
        problems.stream()
            .filter(p -> !covered.contains(new DoctorFinding.Covered(p.code(), null)))
            .filter(p -> !covered.contains(new DoctorFinding.Covered(p.code(), p.subject().id())))
            .toList();
    List<DoctorFinding> findings = new ArrayList<>();
    for (Problem problem : missing.subList(0, Math.min(MAX_PROBLEMS_SHOWN, missing.size()))) {
      findings.add(DoctorFinding.warn(SUBJECT, problem.summary(), problem.remedy()));
    }
    if (missing.size() > MAX_PROBLEMS_SHOWN) {
      findings.add(
          DoctorFinding.warn(
              SUBJECT,
              "and " + (missing.size() - MAX_PROBLEMS_SHOWN) + " more",
              "'sluice status -o wide' lists all problems"));
    }
    return findings;
  }
}
