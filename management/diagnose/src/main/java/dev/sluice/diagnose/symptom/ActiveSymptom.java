package dev.sluice.diagnose.symptom;

import dev.sluice.director.event.Explanation;
import dev.sluice.lvs.symptom.Symptom;
import java.time.Instant;

/**
 * A present symptom.
 *
 * @param scene the network when the symptom appeared
 * @param told whether it was reported to the journal
 */
public record ActiveSymptom(Symptom sign, NetworkContext scene, Instant since, boolean told) {
  /** The present explanation. */
  public Explanation explanation() {
    return SymptomText.of(sign, scene);
  }
}
