package dev.sluice.diagnose.splitbrain;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.diagnose.symptom.SymptomText;
import dev.sluice.director.event.Explanation;
import java.net.InetAddress;
import java.time.Instant;

/**
 * A second MASTER: another router has, or takes over, the addresses of one of our instances.
 *
 * @param vip the instance's first address
 */
public record Trouble(
    String instance, InetAddress vip, Instant since, Cause cause, Explanation explanation) {

  /** The same as a problem, whose subject stays when the cause changes. */
  public Problem problem() {
    return ProblemCode.SPLIT_BRAIN
        .of(Subject.address(vip), SymptomText.diagnosis(explanation))
        .begunAt(since);
  }
}
