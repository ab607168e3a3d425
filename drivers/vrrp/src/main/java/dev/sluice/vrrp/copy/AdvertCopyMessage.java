package dev.sluice.vrrp.copy;

import java.lang.foreign.MemorySegment;

/**
 * A message of the protocol by which load balancers send each other copies of their VRRP adverts
 * over UDP, in case the network filters VRRP. {@link Request} and {@link Reply} form the handshake
 * with which {@link AdvertCopyReplayGuard} detects replays, and {@link Copy} carries an advert.
 * {@link AdvertCopyCodec} defines the wire format.
 */
public sealed interface AdvertCopyMessage {
  /** Returns the session, a random number that identifies the sender's process. It is never 0. */
  long session();

  /**
   * Returns the sender's monotonic clock in nanoseconds. The value increases with each message of a
   * session.
   */
  long clock();

  /** Asks the peer to prove its current session with a {@link Reply}. */
  record Request(long session, long clock) implements AdvertCopyMessage {}

  /**
   * The response to a {@link Request}. It echoes the request's session and clock, which proves that
   * it is not a replay.
   */
  record Reply(long session, long clock, long requestSession, long requestClock)
      implements AdvertCopyMessage {}

  /**
   * A copy of an advert.
   *
   * @param packet the advert with its IPv4 or IPv6 header; valid only until the underlying buffer
   *     is reused
   */
  record Copy(long session, long clock, MemorySegment packet, Fitness fitness)
      implements AdvertCopyMessage {
    /** Creates a copy for UDP, where the fitness has no meaning. */
    public Copy(long session, long clock, MemorySegment packet) {
      this(session, clock, packet, Fitness.FIT);
    }
  }

  /** How well the sender of a copy can serve, best first; see {@link SecondPathRule}. */
  enum Fitness {
    FIT,
    /** The sender cannot forward, or a service has lost its quorum there. */
    INELIGIBLE,
    /** The interface of the sender's adverts has failed. */
    LINK_LOST;

    public boolean isWorseThan(Fitness other) {
      return compareTo(other) > 0;
    }
  }
}
