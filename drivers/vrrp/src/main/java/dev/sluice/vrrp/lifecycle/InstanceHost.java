package dev.sluice.vrrp.lifecycle;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.TrackerReading;
import java.util.Map;

/**
 * The clock, interfaces and sockets of the machine that instances run on.
 *
 * @param <I> the host's kind of instance
 */
public interface InstanceHost<I extends ManagedInstance> {
  /** The monotonic clock. */
  long nowNanos();

  /** Makes an instance, which has no state machine yet. */
  I create(RouterPlan.Instance plan);

  /** An instance has another plan, which its state machine does not know yet. */
  default void reconfigure(I instance, VrrpInstance before) {}

  /** Its state machine has the new plan, too. */
  default void reconfigured(I instance, VrrpInstance before) {
    refresh(instance);
  }

  /** All instances of a configuration exist, and the new ones are about to start. */
  default void beforeStart() {}

  /** Instances have new names, given by their former ones. */
  default void renamed(Map<String, String> names) {}

  /** An instance has ended. */
  default void removed(I instance) {}

  /** Gives an instance its source address, its faults and the state of its tracked interfaces. */
  void refresh(I instance);

  /** The state of a tracker other than the plane. */
  TrackerReading reading(Tracked tracked);

  /** Sends an advert; false: the instance has no socket. */
  boolean send(I instance, int priority);

  /** Passes on the adverts that wait in an instance's socket. */
  default void readAdverts(I instance) {}

  /** Whether the socket may have dropped the master's adverts; true only once in a silence. */
  default boolean lostAdverts(I instance, long nowNanos) {
    return false;
  }

  /** A timer has fired so long after its deadline. */
  default void timerFired(long lateNanos) {}

  /**
   * Comes before each action. The host makes the announcements; adverts and addresses follow by
   * their own calls.
   */
  void onAction(I instance, Action action);

  /** Reports an event once the kernel has the changes that belong to it. */
  default void report(VrrpEvent event) {}
}
