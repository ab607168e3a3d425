package dev.sluice.daemon.process;

import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Runs a task that pauses the whole daemon at the start of the longest gap between this director's
 * adverts. A pause that is shorter than that gap then delays no advert. Each task has a thread of
 * its own, and waits for at most a second.
 */
public final class AdvertGapExecutor implements Executor {
  private static final long MAX_WAIT_NANOS = Duration.ofSeconds(1).toNanos();

  /** The time that the VRRP thread gets to send the advert that is due. */
  private static final long SEND_NANOS = Duration.ofMillis(20).toNanos();

  private final Supplier<VrrpSnapshot> vrrp;

  /** The adverts of one master: the nanoseconds until the next one, and between two. */
  record Schedule(long next, long interval) {}

  public AdvertGapExecutor(Supplier<VrrpSnapshot> vrrp) {
    this.vrrp = vrrp;
  }

  @Override
  public void execute(Runnable task) {
    Thread.ofPlatform()
        .name("sluice-heap")
        .daemon()
        .start(() -> {
          try {
            LockSupport.parkNanos(delayNanos(schedules(vrrp.get())));
          } finally {
            task.run();
          }
        });
  }

  private static List<Schedule> schedules(VrrpSnapshot snapshot) {
    return snapshot.instances().stream()
        .filter(instance -> instance.state() == VrrpState.MASTER)
        .map(instance ->
            new Schedule(
                instance.timer() == null ? 0 : Math.max(0, instance.timer().toNanos()),
                instance.advertInterval().toNanos()))
        .toList();
  }

  /** Returns how long to wait for the longest gap. */
  static long delayNanos(List<Schedule> masters) {
    var due = new TreeSet<>(List.of(0L, 2 * MAX_WAIT_NANOS));
    for (Schedule master : masters) {
      for (long at = master.next(); at < 2 * MAX_WAIT_NANOS; at += master.interval()) {
        due.add(at);
      }
    }
    long best = 0;
    long maxGap = 0;
    for (long at : due.headSet(MAX_WAIT_NANOS, true)) {
      long gap = due.tailSet(at, false).getFirst() - at;
      if (gap > maxGap) {
        best = at;
        maxGap = gap;
      }
    }
    return masters.isEmpty() ? 0 : best + SEND_NANOS;
  }
}
