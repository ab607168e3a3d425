package dev.sluice.cli.doctor;

import dev.sluice.api.problem.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Repeats what {@code status} lists under Trouble and no other check has reported. */
public final class TroubleCheck {
  private static final String SUBJECT = "daemon";
  private static final int NAMED = 20;

  private TroubleCheck() {}

  /**
   * Returns warnings only, so the exit status stays as it is.
   *
   * @param problems of the running daemon, worst first
   * @param found by all other checks
   */
  public static List<Finding> examine(List<Problem> problems, List<Finding> found) {
    Set<Finding.Covered> covered =
        found.stream().flatMap(f -> f.covers().stream()).collect(Collectors.toSet());
    List<Problem> missing =
        problems.stream()
            .filter(p -> !covered.contains(new Finding.Covered(p.code(), null)))
            .filter(p -> !covered.contains(new Finding.Covered(p.code(), p.subject().id())))
            .toList();
    List<Finding> findings = new ArrayList<>();
    for (Problem problem : missing.subList(0, Math.min(NAMED, missing.size()))) {
      findings.add(Finding.warn(SUBJECT, problem.summary(), problem.remedy()));
    }
    if (missing.size() > NAMED) {
      findings.add(
          Finding.warn(
              SUBJECT,
              "and " + (missing.size() - NAMED) + " more",
              "'sluice status -o wide' lists all problems"));
    }
    return findings;
  }
}
