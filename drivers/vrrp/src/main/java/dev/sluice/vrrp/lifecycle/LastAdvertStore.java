package dev.sluice.vrrp.lifecycle;

import org.jspecify.annotations.Nullable;

/**
 * Stores the last advert of each MASTER in a place that survives a killed daemon.
 *
 * <p>After a restart, the record shows whether the backups are still waiting for the next advert.
 * If so, the instance resumes as MASTER without a failover. The Linux driver and the simulator
 * implement this interface, and {@link VrrpLifecycle} calls it on the VRRP thread.
 *
 * <p>The type parameter is the host's subclass of {@link ManagedInstance}.
 */
public interface LastAdvertStore<I extends ManagedInstance> {
  /**
   * A recorded advert.
   *
   * @param remainingNanos the time until the backups take over; negative if that time has passed
   */
  record Entry(long remainingNanos, int priority) {}

  /**
   * Records that an advert has just been sent, and that the backups wait {@code waitNanos} for the
   * next one.
   */
  void recordSent(I instance, int priority, long waitNanos);

  /** Deletes the record of an instance that is not MASTER. */
  void clear(I instance);

  /**
   * Returns the last advert recorded under the instance's {@link InstanceIdentity#wireIdentity}, or
   * null if there is none.
   */
  @Nullable Entry last(I instance);

  /**
   * Makes the authenticated adverts of an instance that resumes as MASTER continue from the
   * recorded sequence number. The peers would drop adverts with a lower number as replays.
   */
  default void restoreSequence(I instance) {}
}
