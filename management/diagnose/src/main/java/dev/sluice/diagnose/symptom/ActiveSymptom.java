package dev.sluice.diagnose.symptom;

import dev.sluice.director.event.Explanation;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.lvs.symptom.Symptom;
import java.time.Instant;

/**
 * A present symptom.
 *
 * @param scene the network when the symptom appeared
 */
public record ActiveSymptom(Symptom sign, NetworkContext scene, Instant since) {
  /** The present explanation. */
  public Explanation explanation(NameLookup names) {
    return SymptomText.of(sign, scene, names);
  }
}
