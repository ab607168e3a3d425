package dev.sluice.daemon.reload;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.linux.Diagnosis;
import java.util.List;

/** The result of a reload, or of a trial. The log has it, and the command prints it. */
public sealed interface ReloadResult {
  /**
   * The file is in force.
   *
   * @param complaints warnings and errors about it
   * @param errors the number of errors among them
   * @param changes the differences, each as a part of a sentence; empty: none
   * @param faults the parts of the file that do not run, a sentence each
   */
  record InForce(
      String file,
      long generation,
      int complaints,
      int errors,
      List<String> changes,
      List<String> faults)
      implements ReloadResult {
    public InForce {
      changes = List.copyOf(changes);
      faults = List.copyOf(faults);
    }
  }

  /**
   * The file was refused, and nothing has changed.
   *
   * @param generation number of the running configuration
   * @param reason why, with the place in the file and the remedy
   */
  record Refused(String file, long generation, Diagnosis reason) implements ReloadResult {}

  /**
   * The file is valid, but the system refused a part of it.
   *
   * @param reason the refused part
   */
  record Halfway(String file, long generation, String reason) implements ReloadResult {}

  /** The daemon was started without a file. */
  record NoFile(long generation) implements ReloadResult {}

  /** There is no trial that could end. */
  record NoTrial(long generation) implements ReloadResult {}

  /** The answer for the control socket. */
  default ReloadAnswer answer() {
    return switch (this) {
      case NoTrial r ->
          new ReloadAnswer(
              ReloadOutcome.NO_TRIAL,
              "",
              r.generation,
              0,
              0,
              List.of(),
              "no configuration is on trial",
              List.of());
      case NoFile r ->
          new ReloadAnswer(
              ReloadOutcome.REFUSED,
              "",
              r.generation,
              0,
              0,
              List.of(),
              "the daemon was started without a file",
              List.of());
      case InForce r ->
          new ReloadAnswer(
              ReloadOutcome.IN_FORCE,
              r.file,
              r.generation,
              r.complaints,
              r.errors,
              r.changes,
              null,
              r.faults);
      case Refused r ->
          new ReloadAnswer(
              ReloadOutcome.REFUSED,
              r.file,
              r.generation,
              0,
              0,
              List.of(),
              r.reason.sentence(),
              List.of());
      case Halfway r ->
          new ReloadAnswer(
              ReloadOutcome.HALFWAY, r.file, r.generation, 0, 0, List.of(), r.reason, List.of());
    };
  }
}
