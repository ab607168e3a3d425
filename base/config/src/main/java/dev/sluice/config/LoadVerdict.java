package dev.sluice.config;

import java.util.List;

/**
 * The exit status that {@code keepalived -t} would give, and whether its daemon would start. The
 * two are independent: a plain warning and a configuration that cannot run both give 5.
 *
 * @param exitStatus 0 if the file is valid, 2 if a keyword lacks its parameter, 6 if the file is
 *     missing or if scripts lack script security, and 5 for any other error
 */
public record LoadVerdict(int exitStatus, boolean startable) {

  /** The result for a valid file. */
  public static final LoadVerdict CLEAN = new LoadVerdict(0, true);

  /**
   * Returns the exit status when warnings count as errors: 5 for an otherwise valid file with a
   * warning.
   */
  public int strictExitStatus(List<Diagnostic> diagnostics) {
    if (exitStatus != 0) {
      return exitStatus;
    }
    boolean warned =
        diagnostics.stream()
            .anyMatch(d -> d.severity().compareTo(Diagnostic.Severity.WARNING) >= 0);
    return warned ? 5 : 0;
  }
}
