package dev.sluice.sim.cluster;

import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import java.util.HashMap;
import java.util.Map;

/**
 * Remembers a director's last effect of each type, and the last result of each type of kernel
 * query. {@link SimulatedDirectorThread#recompute} uses it to check that a director which
 * recomputes its state from the same facts produces no different effects.
 */
final class EffectHistory {
  private final Map<Class<?>, Object> last = new HashMap<>();
  private long newFacts;
  private long serverSamples;

  /**
   * Records an effect, and returns whether it changes nothing. That is the case for a query, and
   * for an effect that equals the last one of its type.
   */
  boolean repeats(DirectorEffect effect) {
    return switch (effect) {
      case DirectorEffect.ReadPlacement _,
          DirectorEffect.ReadHandshakes _,
          DirectorEffect.ReadCounters _,
          DirectorEffect.ReadServerCounters _,
          DirectorEffect.ReadAddresses _,
          DirectorEffect.ReadArrivals _,
          DirectorEffect.ProbeVips _,
          DirectorEffect.ProbePaths _,
          DirectorEffect.FindUnusable _ ->
          true;
      case DirectorEffect _ -> effect.equals(last.put(effect.getClass(), effect));
    };
  }

  void recordResult(DirectorInput result) {
    serverSamples += result instanceof DirectorInput.ServerCounters ? 1 : 0;
    Object fact = result instanceof DirectorInput.TableApplied table ? table.refusal() : result;
    if (!fact.equals(last.put(result.getClass(), fact))) {
      newFacts++;
    }
  }

  /** Returns how many query results have differed from the previous result of their type. */
  long newFacts() {
    return newFacts;
  }

  /** Returns how often the counters of drained servers have been read. */
  long serverSamples() {
    return serverSamples;
  }
}
