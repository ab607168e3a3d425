package dev.sluice.sim.cluster;

import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import java.util.HashMap;
import java.util.Map;

/** Remembers the last effect and the last answer of each kind, to tell which ones are news. */
final class Repetitions {
  private final Map<Class<?>, Object> last = new HashMap<>();
  private long newFacts;

  /** Whether an effect changes nothing: it is a question, or equals the last of its kind. */
  boolean repeats(Effect effect) {
    return switch (effect) {
      case Effect.ReadPlacement _,
          Effect.ReadHandshakes _,
          Effect.ReadCounters _,
          Effect.ReadServerCounters _,
          Effect.ReadAddresses _,
          Effect.FindUnusable _ ->
          true;
      case Effect _ -> effect.equals(last.put(effect.getClass(), effect));
    };
  }

  void answered(Input answer) {
    Object fact = answer instanceof Input.TableApplied table ? table.refusal() : answer;
    if (!fact.equals(last.put(answer.getClass(), fact))) {
      newFacts++;
    }
  }

  /** How many answers have differed from the one before. */
  long newFacts() {
    return newFacts;
  }
}
