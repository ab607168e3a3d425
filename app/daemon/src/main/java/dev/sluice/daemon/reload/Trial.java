package dev.sluice.daemon.reload;

import dev.sluice.api.config.Candidate;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import java.time.Instant;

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
        ? "because the change of all directors was called off"
        : usual;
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
