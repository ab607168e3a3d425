package dev.sluice.vrrp.lifecycle;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.TrackerSpec;
import dev.sluice.vrrp.machine.VrrpAction;
import java.util.Map;

/**
 * The services that {@link VrrpLifecycle} needs from the host on which the instances run: the
 * clock, the state of interfaces and trackers, and the sockets for adverts.
 *
 * <p>The Linux driver implements this interface with real I/O, and the simulator with a simulated
 * network, so that both run the same life cycle. All calls come from the thread that runs the life
 * cycle, which in the daemon is the VRRP thread.
 *
 * <p>The type parameter is the host's subclass of {@link ManagedInstance}.
 */
public interface InstanceHost<I extends ManagedInstance> {
  /** Returns the time of the monotonic clock. */
  long nowNanos();

  /**
   * Creates the host's object for a new instance. The instance's state machine does not exist yet.
   */
  I create(VrrpInstancesPlan.Instance plan);

  /**
   * Applies an instance's changed configuration to the host, before the state machine gets the new
   * settings.
   */
  default void reconfigure(I instance, VrrpInstance before) {}

  /** Called after the state machine has also received the changed configuration. */
  default void onReconfigured(I instance, VrrpInstance before) {
    refresh(instance);
  }

  /** Called when all instances of a configuration exist, just before the new ones start. */
  default void beforeStart() {}

  /** Called when a reload has renamed instances. The map gives the new name for each old name. */
  default void onRenamed(Map<String, String> names) {}

  /**
   * Called before a MASTER announces a planned restart. The host renews the leases of its
   * addresses, and from now on sends {@link ManagedInstance#advertisedIntervalNanos} in its
   * adverts.
   */
  default void onRestartPlanned(I instance) {}

  /** Called when an instance has stopped and is being removed. */
  default void onRemoved(I instance) {}

  /**
   * Passes the current source address, faults and state of the tracked interfaces to an instance.
   */
  void refresh(I instance);

  /**
   * Returns the current state of a tracker, such as a tracked script or interface. Not called for
   * the data plane, whose state the life cycle gets through {@link VrrpLifecycle#setHolds}.
   */
  TrackerReading reading(TrackerSpec tracker);

  /** Sends an advert. Returns false if the instance has no socket. */
  boolean send(I instance, int priority);

  /**
   * Reads the adverts that are queued in an instance's socket, and passes them to the life cycle.
   */
  default void readAdverts(I instance) {}

  /**
   * Returns whether this host may have lost the master's adverts, so that the master's silence is
   * no proof of a failure. Packets that the socket has dropped cause a true result at most once
   * between two adverts.
   */
  default boolean mayHaveLostAdverts(I instance, long nowNanos) {
    return false;
  }

  /** Records that a timer has fired {@code lateNanos} after its deadline. */
  default void onTimerFired(long lateNanos) {}

  /**
   * Called before each action of a state machine is carried out. The host sends gratuitous ARP and
   * reports events here. Adverts and address changes follow through {@link #send} and {@link
   * KernelObjectInstaller}.
   */
  void onAction(I instance, VrrpAction action);

  /** Reports an event as soon as the kernel has applied the changes that belong to it. */
  default void report(VrrpEvent event) {}
}
