package dev.sluice.director.testing;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Waits in the tests of this room. */
public final class Eventually {
  private Eventually() {}

  /** Waits for a condition, long enough for a machine that stalls. */
  public static void until(String what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + Duration.ofSeconds(30).toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() > deadline) {
        throw new AssertionError("never: " + what);
      }
      java.util.concurrent.locks.LockSupport.parkNanos(2_000_000);
    }
  }
}
