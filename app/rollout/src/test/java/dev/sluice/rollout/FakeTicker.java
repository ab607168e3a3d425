package dev.sluice.rollout;

import java.time.Instant;

/** A clock that advances only when somebody waits, by as much as the real one pauses. */
final class FakeTicker implements RolloutClock {
  Runnable eachSecond = () -> {};
  private long millis;

  @Override
  public Instant now() {
    return Instant.ofEpochMilli(millis);
  }

  @Override
  public void sleep() {
    millis += 500;
    if (millis % 1000 == 0) {
      eachSecond.run();
    }
  }
}
