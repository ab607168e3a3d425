package dev.sluice.vrrp.lifecycle;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.VrrpRouter;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.util.Collection;
import java.util.Comparator;
import java.util.PriorityQueue;

/**
 * Decides how long an instance that is not MASTER yet keeps the addresses, routes and rules that a
 * killed daemon left in the kernel (docs/adr/009-virtual-addresses-expire.md).
 *
 * <p>Removing these objects at startup would interrupt traffic even if this router is about to
 * become MASTER again. A new instance therefore adopts them. They are released when an advert shows
 * that another router is master, or when the election takes longer than it should. If the instance
 * becomes MASTER first, it acquires the objects, and its deadline has no effect.
 *
 * <p>{@link VrrpLifecycle} owns this class and runs it on the VRRP thread.
 */
final class LeftoverAddressAdopter<I extends ManagedInstance> {
  private final Collection<I> instances;
  private final VrrpRouter router;
  private final KernelObjectInstaller<I> objects;
  private final PriorityQueue<Deadline<I>> deadlines =
      new PriorityQueue<>(Comparator.comparingLong(Deadline::atNanos));

  /**
   * The time at which an instance's adopted objects are due for release.
   *
   * @param electionBlocked whether the election could not proceed at the previous deadline
   */
  private record Deadline<T>(long atNanos, T instance, boolean electionBlocked) {}

  LeftoverAddressAdopter(
      Collection<I> instances, VrrpRouter router, KernelObjectInstaller<I> objects) {
    this.instances = instances;
    this.router = router;
    this.objects = objects;
  }

  /**
   * Lets a new instance adopt leftover objects. The instance must already know its source address.
   */
  void adopt(I instance, long nowNanos) {
    // A daemon normally gives its addresses a finite lifetime (a lease) only after it has seen
    // another router. A leftover address with a lease therefore means that a peer exists.
    instance.hasSeenPeer |= objects.isLeased(instance);
    if (objects.adopt(instance)) {
      awaitElection(instance, nowNanos, false);
    }
  }

  /**
   * Adopts the routes and rules that a reload has added to an instance, if they are in the kernel.
   * A killed daemon may have left them, while the first configuration of this daemon lacked them
   * because the file was damaged.
   */
  void adoptAddedRoutesAndRules(I instance, long nowNanos) {
    if (objects.adoptAddedRoutesAndRules(instance)) {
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
      Deadline<I> expired = deadlines.remove();
      if (objects.hasAdopted(expired.instance())) {
        onDeadline(expired, nowNanos);
      }
    }
  }

  /**
   * Releases the adopted objects, unless the election is blocked because the instance or a member
   * of its sync group is still in INIT or waits for the data plane. A router without peers would
   * otherwise lose its addresses during that wait. Once the election can proceed, it gets a full
   * timeout.
   */
  private void onDeadline(Deadline<I> expired, long nowNanos) {
    boolean electionBlocked =
        instances.stream()
            .filter(expired.instance()::movesWith)
            .map(member -> router.state(member.name()))
            .anyMatch(state -> state.kind() == VrrpState.INIT || state.awaitsPlane());
    if (electionBlocked || expired.electionBlocked()) {
      awaitElection(expired.instance(), nowNanos, electionBlocked);
    } else {
      objects.release(
          expired.instance(),
          "left behind by the previous daemon, and the election takes too long");
    }
  }

  private void awaitElection(I instance, long nowNanos, boolean electionBlocked) {
    deadlines.add(
        new Deadline<>(
            nowNanos + electionTimeoutNanos(instance.config()), instance, electionBlocked));
  }

  /**
   * Returns a time that exceeds any undisturbed election: the Master_Down_Interval of priority 1,
   * plus one second.
   */
  private static long electionTimeoutNanos(VrrpInstance config) {
    long interval = config.timing().advertInterval().toNanos();
    return VrrpTimers.masterDownNanos(
            config.adverts().version(), 1, interval, config.timing().downTimerAdverts())
        + 1_000_000_000L;
  }
}
