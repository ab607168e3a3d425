package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;

/**
 * The environment of a {@link BfdSessionTable}: its clock, timers and sockets. The driver's {@code
 * BfdEngine} implements it with real ones, and the simulator with simulated ones. The table calls
 * it on its own thread.
 *
 * @param <S> the host's session type, which adds the host's own data
 */
public interface BfdSessionEnvironment<S extends ManagedBfdSession> {
  /** Returns the time of a monotonic clock. */
  long nowNanos();

  /**
   * Creates a session with a unique discriminator. {@code caller} is true for a peer that is not
   * configured here.
   */
  S create(BfdSettings settings, boolean caller);

  /** Gives a session that was added to the table its sockets, and starts its timer. */
  default void start(S running) {
    arm(running);
  }

  /** Returns whether the kernel sends this peer's echo packets back to it. */
  default boolean returnsEcho(Endpoints ends) {
    return true;
  }

  /** Sends a session's packet. */
  void send(S running, BfdSessionAction.Send as);

  /** Sets a session's timer for {@link BfdSessionVariables#deadlineNanos}. */
  void arm(S running);

  /**
   * Stops passing packets and timer events to a session that has left the table. The session may
   * still send.
   */
  void detach(S running);

  /** Releases the resources of a session that has sent its last packet. */
  default void close(S running) {}

  /** Schedules one call of {@link BfdSessionTable#repeatAdminDown} after this delay. */
  void scheduleAdminDown(long nanos);
}
