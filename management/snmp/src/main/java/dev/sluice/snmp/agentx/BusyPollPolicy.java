package dev.sluice.snmp.agentx;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether {@link AgentConnection} should busy-poll for the agent's next request instead of
 * sleeping. During a walk, snmpd requests each object separately, and in a virtual machine waking a
 * CPU takes longer than the request and its response. So the thread keeps polling for 500
 * microseconds after each response, unless the host is busy.
 *
 * <p>Only the connection's thread uses it. Times are values of {@link System#nanoTime}.
 */
final class BusyPollPolicy {
  private static final long POLL_WINDOW_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  /**
   * On a busy host, a thread that sleeps is scheduled sooner than one that yields. After a slow
   * yield, busy polling is therefore suspended for this multiple of the time that the yield took.
   */
  private static final int SUSPEND_FACTOR = 5;

  private long pollUntil;
  private long suspendedUntil;

  BusyPollPolicy(long now) {
    pollUntil = now;
    suspendedUntil = now;
  }

  void onResponseSent(long now) {
    pollUntil = now + POLL_WINDOW_NANOS;
  }

  boolean shouldBusyPoll(long now) {
    return pollUntil - now > 0 && now - suspendedUntil >= 0;
  }

  /** Records a yield that lasted from {@code from} to {@code to}. */
  void onYielded(long from, long to) {
    if (to - from > 2 * POLL_WINDOW_NANOS) {
      suspendedUntil = to + SUSPEND_FACTOR * (to - from);
    }
  }
}
