package dev.sluice.vrrp.lifecycle;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.VrrpRouter;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.util.Collection;
import java.util.Comparator;
import java.util.PriorityQueue;

/**
 * Decides how long an instance keeps the objects of a predecessor before it is MASTER itself: until
 * another router is heard, or the election is overdue (docs/adr/009-virtual-addresses-expire.md).
 */
final class Adoptions<I extends ManagedInstance> {
  private final Collection<I> instances;
  private final VrrpRouter router;
  private final HostObjects<I> objects;
  private final PriorityQueue<Deadline<I>> deadlines =
      new PriorityQueue<>(Comparator.comparingLong(Deadline::atNanos));

  /** {@code waited}: the election could not go on at the previous deadline. */
  private record Deadline<T>(long atNanos, T instance, boolean waited) {}

  Adoptions(Collection<I> instances, VrrpRouter router, HostObjects<I> objects) {
    this.instances = instances;
    this.router = router;
    this.objects = objects;
  }

  /** For a new instance that knows its source address. */
  void adopt(I instance, long nowNanos) {
    // A predecessor's lease says that it had heard another router: there is one to yield to.
    instance.heard |= objects.isLeased(instance);
    if (objects.adopt(instance)) {
      awaitElection(instance, nowNanos, false);
    }
  }

  /** A killed predecessor may have had them, while our first file was damaged. */
  void adoptAddedPaths(I instance, long nowNanos) {
    if (objects.adoptAddedPaths(instance)) {
      awaitElection(instance, nowNanos, false);
    }
  }

  void onOtherMaster(I instance) {
    if (objects.hasAdopted(instance)) {
      objects.release(instance, "left behind by the previous daemon, and another router is master");
    }
  }

  void forget(I instance) {
    deadlines.removeIf(deadline -> deadline.instance().equals(instance));
  }

  long deadlineNanos() {
    Deadline<I> next = deadlines.peek();
    return next == null ? VrrpTimers.NONE : next.atNanos();
  }

  void tick(long nowNanos) {
    while (deadlineNanos() <= nowNanos) {
      Deadline<I> due = deadlines.remove();
      if (objects.hasAdopted(due.instance())) {
        onDeadline(due, nowNanos);
      }
    }
  }

  /**
   * An election that waits is not late: a lone router would lose its address meanwhile. When it can
   * go on, it has its whole time.
   */
  private void onDeadline(Deadline<I> due, long nowNanos) {
    boolean waits =
        instances.stream()
            .filter(due.instance()::movesWith)
            .map(member -> router.state(member.name()))
            .anyMatch(state -> state.kind() == VrrpState.INIT || state.awaitsPlane());
    if (waits || due.waited()) {
      awaitElection(due.instance(), nowNanos, waits);
    } else {
      objects.release(
          due.instance(), "left behind by the previous daemon, and the election takes too long");
    }
  }

  private void awaitElection(I instance, long nowNanos, boolean waits) {
    deadlines.add(new Deadline<>(nowNanos + electionNanos(instance.config()), instance, waits));
  }

  /** Longer than an election that is not disturbed takes: Master_Down_Interval and a second. */
  private static long electionNanos(VrrpInstance config) {
    long interval = config.timing().advertInterval().toNanos();
    return VrrpTimers.masterDownNanos(
            config.adverts().version(), 1, interval, config.timing().downTimerAdverts())
        + 1_000_000_000L;
  }
}
