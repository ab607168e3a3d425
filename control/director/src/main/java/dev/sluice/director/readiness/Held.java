package dev.sluice.director.readiness;

import dev.sluice.announce.Condition;

/** How a hold stands for one address. */
public record Held(Hold hold, Condition condition) {

  /** Whether it holds anything back now. */
  public boolean isActive() {
    return condition.effect() != Condition.Effect.HOLDS;
  }

  /** The evidence. */
  public String reason() {
    return condition.text();
  }
}
