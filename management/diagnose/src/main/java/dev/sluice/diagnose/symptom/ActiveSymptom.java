package dev.sluice.diagnose.symptom;

import dev.sluice.director.event.SymptomExplanation;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.lvs.symptom.Symptom;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A symptom that is currently present, such as clients that get no answer, together with the facts
 * that are needed to explain it. {@code SymptomDetector} creates it, and problems and status
 * reports are built from it.
 *
 * @param context the routes when the symptom appeared, and the latest probe result
 * @param dropped the verdict with which this director drops the clients' packets, or null if it
 *     drops none
 */
public record ActiveSymptom(
    Symptom symptom, SymptomNetworkContext context, Instant since, @Nullable DropVerdict dropped) {
  /** Creates a symptom that is not caused by drops on this director. */
  public ActiveSymptom(Symptom symptom, SymptomNetworkContext context, Instant since) {
    this(symptom, context, since, null);
  }

  /** Explains the symptom from the facts that are currently known. */
  public SymptomExplanation explanation(ServiceNameLookup names) {
    return SymptomExplainer.of(symptom, context, dropped, names);
  }
}
