package dev.sluice.vrrp.copy;

import dev.sluice.vrrp.copy.AdvertCopyMessage.Copy;
import dev.sluice.vrrp.copy.AdvertCopyMessage.Reply;
import dev.sluice.vrrp.copy.AdvertCopyMessage.Request;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Rejects replayed and delayed advert copies from one peer, without stored state or synchronized
 * wall clocks. A copy is a VRRP advert that the peer sends a second time as a signed UDP datagram.
 * {@link AdvertCopyCodec} has already verified the signature of each message that arrives here.
 *
 * <p>Every message carries a session, which is a random ID of the sender's process, and the
 * sender's monotonic clock. The guard has a request sent to the peer once a second. A reply echoes
 * the request's unique session and clock, so a reply to a recent request cannot be a replay. It
 * therefore proves the peer's current session, and gives the offset between the two clocks. The
 * guard then accepts a copy only if it has that session, has a higher clock than all earlier
 * messages, and was not delayed too long.
 *
 * <p>The driver's {@code AdvertCopyTransport} keeps one guard per peer, and uses it only on the
 * VRRP thread.
 */
public final class AdvertCopyReplayGuard {
  /**
   * The interval between periodic requests, which keep the clock offset current as the clocks
   * drift.
   */
  static final long REQUEST_INTERVAL_NANOS = 1_000_000_000L;

  /**
   * The minimum time between two requests. A message with an unknown session, or a late copy,
   * triggers an early request.
   */
  static final long MIN_REQUEST_GAP_NANOS = 20_000_000L;

  private static final long REPLY_TIMEOUT_NANOS = 1_000_000_000L;

  /** How late an undelayed copy may appear because the clocks have drifted since the last reply. */
  private static final long DRIFT_TOLERANCE_NANOS = 1_000_000L;

  /**
   * Bounds the drift to a twelfth of the elapsed time, which is how much faster or slower a clock
   * may run while chrony corrects it.
   */
  private static final int MAX_DRIFT_DIVISOR = 12;

  private final AdvertCopySession localSession;
  private long requestedAt;
  private long nextRequestAt;

  /** The local clock value in the last request to which the peer has replied. */
  private long answeredClock;

  /** The peer's session as proved by its last reply, or 0 if the peer has never replied. */
  private long peerSession;

  /** The highest clock value accepted from the peer's current session. */
  private long peerClock;

  /**
   * Added to the clock value in a peer's message, this gives the local time at which the message
   * arrives if nothing delays it.
   */
  private long clockOffsetNanos;

  /** The peer's session to whose request this guard last replied. */
  private long repliedSession;

  /** The peer's session for which {@link #pollNewPeer} last returned true. */
  private long reportedSession;

  /** When this guard last replied to a request from a session that the peer has not proved. */
  private long unprovenRepliedAt;

  /** Creates a guard whose first request is due at once. */
  public AdvertCopyReplayGuard(AdvertCopySession localSession, long nowNanos) {
    this.localSession = localSession;
    answeredClock = localSession.nextClock(nowNanos);
    requestedAt = nowNanos - MIN_REQUEST_GAP_NANOS;
    unprovenRepliedAt = requestedAt;
    nextRequestAt = nowNanos;
  }

  /** Returns the time at which {@link #pollRequest} returns the next request. */
  public long deadlineNanos() {
    return nextRequestAt;
  }

  /** Returns the request to send now, or null if none is due. */
  public @Nullable Request pollRequest(long nowNanos) {
    if (nowNanos < nextRequestAt) {
      return null;
    }
    requestedAt = nowNanos;
    nextRequestAt = nowNanos + REQUEST_INTERVAL_NANOS;
    return new Request(localSession.id(), localSession.nextClock(nowNanos));
  }

  private void requestSoon() {
    nextRequestAt = Math.min(nextRequestAt, requestedAt + MIN_REQUEST_GAP_NANOS);
  }

  /**
   * Handles a request, and returns the reply to send. Returns null if the request is a replay.
   * Requests from unproven sessions may be replays too, so they are rate-limited, and the excess
   * also gets null.
   */
  public @Nullable Reply onRequest(Request request, long nowNanos) {
    if (request.session() == peerSession) {
      if (request.clock() <= peerClock) {
        return null;
      }
      peerClock = request.clock();
    } else {
      requestSoon();
      if (nowNanos - unprovenRepliedAt < MIN_REQUEST_GAP_NANOS / 2) {
        return null;
      }
      unprovenRepliedAt = nowNanos;
    }
    repliedSession = request.session();
    return new Reply(
        localSession.id(), localSession.nextClock(nowNanos), request.session(), request.clock());
  }

  /**
   * Learns the peer's session and clock offset from a reply. Ignores a reply that is late or
   * replayed.
   */
  public void onReply(Reply reply, long arrivedNanos) {
    if (reply.requestSession() != localSession.id()
        || reply.requestClock() <= answeredClock
        || arrivedNanos - reply.requestClock() > REPLY_TIMEOUT_NANOS) {
      return;
    }
    // The peer sent the reply between our request and the reply's arrival, which bounds the offset.
    // Queueing may have delayed the reply, so within these bounds the offset may rise no faster
    // than clocks can drift.
    long minOffset = reply.requestClock() - reply.clock();
    long maxOffset = arrivedNanos - reply.clock();
    if (reply.session() == peerSession) {
      long maxDrift = (reply.requestClock() - answeredClock) / MAX_DRIFT_DIVISOR;
      clockOffsetNanos = Math.min(maxOffset, Math.max(minOffset, clockOffsetNanos + maxDrift));
      peerClock = Math.max(peerClock, reply.clock());
    } else {
      clockOffsetNanos = maxOffset;
      peerClock = reply.clock();
      peerSession = reply.session();
    }
    answeredClock = reply.requestClock();
  }

  /**
   * Like {@link #onReply}, and returns whether the reply was valid, so that its source can be
   * trusted.
   */
  public boolean acceptReply(Reply reply, long arrivedNanos) {
    long before = answeredClock;
    onReply(reply, arrivedNanos);
    return answeredClock != before;
  }

  /**
   * Checks that a copy is neither replayed nor late (rules V-92 and V-93 in
   * docs/development/vrrp.md).
   *
   * @param maxDelayNanos the maximum delay of an acceptable copy
   * @return the time at which the copy would have arrived without any delay, or empty if the copy
   *     must be dropped
   */
  public OptionalLong onCopy(Copy copy, long arrivedNanos, long maxDelayNanos) {
    if (copy.session() != peerSession) {
      requestSoon();
      return OptionalLong.empty();
    }
    if (copy.clock() <= peerClock) {
      return OptionalLong.empty();
    }
    peerClock = copy.clock();
    // The fastest message is the best estimate of the offset, because delays only ever add to it.
    clockOffsetNanos = Math.min(clockOffsetNanos, arrivedNanos - copy.clock());
    long undelayedAt =
        Math.min(arrivedNanos, copy.clock() + clockOffsetNanos + DRIFT_TOLERANCE_NANOS);
    if (arrivedNanos - undelayedAt > maxDelayNanos) {
      // The peer's clock may have stopped for a while, as in a paused VM, so the offset is measured
      // again.
      requestSoon();
      return OptionalLong.empty();
    }
    return OptionalLong.of(undelayedAt);
  }

  /**
   * Returns true once for each process of the peer, when the handshake with it is complete in both
   * directions. The peer has dropped all copies until then, so the caller sends fresh adverts.
   */
  public boolean pollNewPeer() {
    if (repliedSession != peerSession || reportedSession == peerSession) {
      return false;
    }
    reportedSession = peerSession;
    return true;
  }

  /** Returns whether the peer has replied to a request within the last three request intervals. */
  public boolean isAnswering(long nowNanos) {
    return peerSession != 0 && nowNanos - answeredClock < 3 * REQUEST_INTERVAL_NANOS;
  }
}
