package dev.sluice.diagnose.symptom;

import dev.sluice.director.event.Explanation;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.lvs.symptom.Symptom;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A present symptom.
 *
 * @param scene the network when the symptom appeared
 * @param dropped the verdict by which this director drops the clients' packets; null: it does not
 */
public record ActiveSymptom(
    Symptom sign, NetworkContext scene, Instant since, @Nullable DropVerdict dropped) {
  /** One that no drops of this director account for. */
  public ActiveSymptom(Symptom sign, NetworkContext scene, Instant since) {
    this(sign, scene, since, null);
  }

  /** The present explanation. */
  public Explanation explanation(NameLookup names) {
    return SymptomText.of(sign, scene, dropped, names);
  }
}
