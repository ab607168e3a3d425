package dev.sluice.diagnose.splitbrain;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.diagnose.symptom.SymptomExplainer;
import dev.sluice.director.event.SymptomExplanation;
import java.net.InetAddress;
import java.time.Instant;

/**
 * A detected split brain: another router has, or takes over, the addresses of one of our VRRP
 * instances. {@link SplitBrainWatch} creates it, and {@code sluice status} and {@code sluice why}
 * show it.
 *
 * @param vip the instance's first address
 */
public record SplitBrain(
    String instance,
    InetAddress vip,
    Instant since,
    SplitBrainCause cause,
    SymptomExplanation explanation) {

  /**
   * Returns this split brain as a problem. The problem's subject is the VIP, so it stays the same
   * problem when the cause changes.
   */
  public Problem problem() {
    return ProblemCode.SPLIT_BRAIN
        .of(Subject.address(vip), SymptomExplainer.diagnosis(explanation))
        .begunAt(since);
  }
}
