package dev.sluice.vrrp.lifecycle;

import org.jspecify.annotations.Nullable;

/**
 * The last advert of each MASTER, kept where it survives a killed daemon.
 *
 * @param <I> the host's kind of instance
 */
public interface AdvertRecord<I extends ManagedInstance> {
  /**
   * A recorded advert.
   *
   * @param leftNanos until the backups take over; negative: since they have
   */
  record Entry(long leftNanos, int priority) {}

  /** An advert has just left, and the backups wait so long for the next. */
  void sent(I instance, int priority, long waitNanos);

  /** An instance is not MASTER. */
  void clear(I instance);

  /** The last advert of the same {@link InstanceIdentity#onWire}; null: none. */
  @Nullable Entry last(I instance);

  /** An instance resumes, so its adverts must continue the recorded sequence. */
  default void restoreSequence(I instance) {}
}
