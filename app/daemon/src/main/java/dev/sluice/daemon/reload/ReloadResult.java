package dev.sluice.daemon.reload;

import dev.sluice.api.Failure;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Diagnosis;
import java.util.List;

/**
 * The outcome of a reload, of the start of a trial (a provisional run of a file), or of a rollback.
 * {@link Reloader} returns it, and {@link #toResponse} converts it into the response that the
 * command prints. Each outcome has the current generation, a counter that rises with each change of
 * the configuration.
 */
public sealed interface ReloadResult {
  /**
   * The file was applied and is active.
   *
   * @param warningsAndErrors the number of warnings and errors in the file
   * @param errors the number of errors among them
   * @param changes one phrase for each difference from the previous configuration; empty if nothing
   *     changed
   * @param faults one sentence for each part of the file that does not run or is overridden
   * @param newErrors one sentence for each error that the previous configuration does not have
   */
  record Applied(
      String file,
      long generation,
      int warningsAndErrors,
      int errors,
      List<String> changes,
      List<String> faults,
      List<String> newErrors)
      implements ReloadResult {
    public Applied {
      changes = List.copyOf(changes);
      faults = List.copyOf(faults);
    }
  }

  /**
   * The file was refused, and nothing has changed.
   *
   * @param generation the generation of the configuration that stays active
   * @param reason the cause, with the location in the file and the fix
   */
  record Refused(String file, long generation, Diagnosis reason, List<String> newErrors)
      implements ReloadResult {
    /** Creates a refusal that has nothing to do with the file's errors. */
    public Refused(String file, long generation, Diagnosis reason) {
      this(file, generation, reason, List.of());
    }
  }

  /** The reload has confirmed a preview that no longer holds, and nothing has changed. */
  record Outdated(long generation) implements ReloadResult {}

  /**
   * The file is valid, but applying it failed midway, for example because the kernel rejected a
   * part of it.
   *
   * @param reason the error
   */
  record PartlyApplied(String file, long generation, String reason) implements ReloadResult {}

  /** There is nothing to reload, because the daemon was started without a file. */
  record NoFile(long generation) implements ReloadResult {}

  /** A rollback was requested, but there is no trial to end. */
  record NoTrial(long generation) implements ReloadResult {}

  /** Converts this result into the API response. */
  default ReloadAnswer toResponse() {
    return switch (this) {
      case Applied r ->
          new ReloadAnswer(
              ReloadOutcome.IN_FORCE,
              r.file,
              r.generation,
              r.warningsAndErrors,
              r.errors,
              r.changes,
              null,
              r.faults,
              List.of(),
              r.newErrors,
              null,
              null);
      case Outdated r ->
          failure(
              ReloadOutcome.REFUSED,
              "",
              r.generation,
              Advice.plain(Failure.outdatedPreview().error()));
      case NoTrial r ->
          failure(
              ReloadOutcome.NO_TRIAL,
              "",
              r.generation,
              Advice.plain("no configuration is on trial"));
      case NoFile r ->
          failure(
              ReloadOutcome.REFUSED,
              "",
              r.generation,
              Advice.plain("the daemon was started without a file"));
      case Refused r ->
          failure(ReloadOutcome.REFUSED, r.file, r.generation, r.reason.sentenceAsAdvice())
              .describing(List.of(), r.newErrors, null);
      case PartlyApplied r ->
          failure(ReloadOutcome.HALFWAY, r.file, r.generation, Advice.plain(r.reason));
    };
  }

  private static ReloadAnswer failure(
      ReloadOutcome outcome, String file, long generation, Advice reason) {
    return new ReloadAnswer(
        outcome,
        file,
        generation,
        0,
        0,
        List.of(),
        reason.text(),
        List.of(),
        reason.partsToSend(),
        List.of(),
        null,
        null);
  }
}
