package dev.sluice.vrrp.copy;

import java.lang.foreign.MemorySegment;

/** The contents of a datagram; {@link CopyCodec} has its format. */
public sealed interface CopyMessage {
  /** A random number that identifies the sender's process; never 0. */
  long session();

  /** The sender's monotonic clock in nanoseconds. It is greater in each message of a session. */
  long clock();

  /** Asks the peer to prove which session is its present one. */
  record Request(long session, long clock) implements CopyMessage {}

  /** Answers a request, and repeats its session and clock. */
  record Reply(long session, long clock, long requestSession, long requestClock)
      implements CopyMessage {}

  /**
   * A copy of an advert.
   *
   * @param packet the advert with its IPv4 or IPv6 header; valid until its buffer is used again
   */
  record Copy(long session, long clock, MemorySegment packet) implements CopyMessage {}
}
