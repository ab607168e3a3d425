package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Ends;

/**
 * The clock, timers and sockets of a {@link SessionTable}.
 *
 * @param <S> a session with the host's own data
 */
public interface SessionHost<S extends ManagedSession> {
  /** The monotonic clock. */
  long nowNanos();

  /** Creates a session with a discriminator that no other one has. */
  S create(BfdSettings settings, boolean caller);

  /** A session has entered the table: it gets its sockets and its timer. */
  default void start(S running) {
    arm(running);
  }

  /** Whether the kernel returns the echo packets of this peer. */
  default boolean returnsEcho(Ends ends) {
    return true;
  }

  /** Sends a session's packet. */
  void send(S running, SessionAction.Send as);

  /** Sets a session's timer for {@link Session#deadlineNanos}. */
  void arm(S running);

  /** A session has left the table: it gets no more packets or timer events, but may still send. */
  void detach(S running);

  /** A session has sent its last packet. */
  default void close(S running) {}

  /** Has {@link SessionTable#repeatAdminDown} called once, after this time. */
  void scheduleAdminDown(long nanos);
}
