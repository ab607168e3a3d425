package dev.sluice.cli.doctor;

import dev.sluice.api.Remedy;
import dev.sluice.api.status.ServerTrouble;
import dev.sluice.api.status.StatusReport.Service;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Repeats what {@code status} lists under Trouble and no other check has reported. */
public final class TroubleCheck {
  private static final String SUBJECT = "daemon";
  private static final int NAMED = 20;

  private TroubleCheck() {}

  /**
   * Returns warnings only, so the exit status stays as it is.
   *
   * @param warnings of the running daemon
   * @param services of the running daemon, whose servers {@link RunningCheck} sums up
   * @param found by all other checks
   */
  public static List<Finding> examine(
      List<String> warnings, List<Service> services, List<Finding> found) {
    Set<String> aboutServers = new HashSet<>();
    services.forEach(s -> aboutServers.addAll(ServerTrouble.of(s)));
    List<Finding> problems = found.stream().filter(f -> f.level() != Finding.Level.OK).toList();
    List<String> missing =
        warnings.stream()
            .filter(
                w -> !aboutServers.contains(w) && problems.stream().noneMatch(f -> covers(f, w)))
            .toList();
    List<Finding> findings = new ArrayList<>();
    for (String warning : missing.subList(0, Math.min(NAMED, missing.size()))) {
      findings.add(
          Finding.warn(
              SUBJECT,
              Remedy.cut(warning),
              Remedy.in(warning).orElse("see 'sluice status' and the log")));
    }
    if (missing.size() > NAMED) {
      findings.add(
          Finding.warn(
              SUBJECT,
              "and " + (missing.size() - NAMED) + " more",
              "sluice status --json has them all"));
    }
    return findings;
  }

  /** A finding covers a warning if it states the same fact, or asks for the same fix. */
  private static boolean covers(Finding finding, String warning) {
    return Remedy.cut(warning).endsWith(finding.fact())
        || Remedy.in(warning).filter(finding.remedy()::equals).isPresent();
  }
}
