package dev.sluice.cli.rollout;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.locks.LockSupport;

/** The clock of the command, which tests replace. */
interface Ticker {
  Ticker SYSTEM =
      new Ticker() {
        @Override
        public Instant now() {
          return Instant.now();
        }

        @Override
        public void pause() {
          LockSupport.parkNanos(Duration.ofMillis(500).toNanos());
        }
      };

  Instant now();

  /** Waits between two polls. */
  void pause();
}
