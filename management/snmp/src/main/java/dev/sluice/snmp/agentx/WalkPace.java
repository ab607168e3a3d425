package dev.sluice.snmp.agentx;

import java.util.concurrent.TimeUnit;

/**
 * Whether to stay awake for the agent's next question. snmpd asks for each object of a walk by
 * itself, and in a virtual machine waking a processor takes longer than question and answer. Times
 * are those of {@link System#nanoTime}.
 */
final class WalkPace {
  private static final long AWAKE_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  /**
   * On a busy machine a thread that sleeps gets its turn sooner than one that gives way. It is
   * taken for busy for so many times as long as the processor was gone.
   */
  private static final int BUSY_FACTOR = 5;

  private long awakeUntil;
  private long busyUntil;

  WalkPace(long now) {
    awakeUntil = now;
    busyUntil = now;
  }

  void answered(long now) {
    awakeUntil = now + AWAKE_NANOS;
  }

  boolean staysAwake(long now) {
    return awakeUntil - now > 0 && now - busyUntil >= 0;
  }

  /** The thread has let others have its processor between these times. */
  void gaveWay(long from, long to) {
    if (to - from > 2 * AWAKE_NANOS) {
      busyUntil = to + BUSY_FACTOR * (to - from);
    }
  }
}
