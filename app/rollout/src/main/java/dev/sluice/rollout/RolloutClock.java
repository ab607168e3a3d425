package dev.sluice.rollout;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.locks.LockSupport;

/**
 * The clock by which the coordinator of a rollout (a configuration change on all directors)
 * measures timeouts and sleeps between polls. Tests replace it with a simulated clock.
 */
public interface RolloutClock {
  RolloutClock SYSTEM =
      new RolloutClock() {
        @Override
        public Instant now() {
          return Instant.now();
        }

        @Override
        public void sleep() {
          LockSupport.parkNanos(Duration.ofMillis(500).toNanos());
        }
      };

  Instant now();

  /** Waits between two polls. */
  void sleep();
}
