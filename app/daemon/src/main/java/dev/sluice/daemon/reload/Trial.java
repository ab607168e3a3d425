package dev.sluice.daemon.reload;

import dev.sluice.api.config.Candidate;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.linux.Diagnosis;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A configuration that runs for a while.
 *
 * @param before what ran before
 * @param generation that it began with
 */
record Trial(Candidate candidate, Reloader.Running before, Instant until, long generation) {
  String name() {
    return candidate.name();
  }

  /** Why it has ended, for the log: {@code --all} ends it by the same request as an operator. */
  String cause(boolean requested, String usual) {
    return requested && candidate.rollsOut()
        ? "because the rollout to all directors was canceled"
        : usual;
  }

  /**
   * Why the daemon's file is not what runs after this trial has ended; null: it is.
   *
   * @param result of restoring what ran before
   * @param why the trial has ended, in a few words
   */
  @Nullable Diagnosis aftermath(ReloadResult result, String file, Instant now, String why) {
    if (!(result instanceof ReloadResult.InForce)) {
      return Diagnosis.of(
          "after the trial of %s the previous configuration could not be fully restored: %s"
              .formatted(name(), result.answer().reason()));
    }
    return name().equals(file) && !candidate.rollsOut()
        ? Diagnosis.of(
            "%s was on trial until %s, %s: the previous configuration is active again"
                .formatted(file, now, why))
        : null;
  }

  Problem problem() {
    return ProblemCode.CONFIG_ON_TRIAL.of(
        Subject.of(Subject.Kind.FILE, name()),
        name() + " is on trial until " + until + ", then the previous configuration returns",
        candidate.rollsOut()
            ? "wait for the command that changes all directors; if it was killed, repeat it"
            : "'sluice apply " + name() + "' keeps it, 'sluice rollback' ends the trial now");
  }
}
