package dev.sluice.vrrp.copy;

import dev.sluice.vrrp.copy.CopyMessage.Copy;
import dev.sluice.vrrp.copy.CopyMessage.Reply;
import dev.sluice.vrrp.copy.CopyMessage.Request;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides which authentic messages of one peer are fresh, without stored state or wall clocks. A
 * reply to our own recent request proves the peer's present session, and shows how its clock
 * relates to ours. Only copies of that session count, each once. Used by one thread.
 */
public final class CopyChannel {
  /** The interval of requests, which follow the drift between the clocks. */
  static final long REQUEST_INTERVAL_NANOS = 1_000_000_000L;

  /** Messages that we cannot use cause requests, but not more often than this. */
  static final long MIN_REQUEST_GAP_NANOS = 20_000_000L;

  private static final long REPLY_TIMEOUT_NANOS = 1_000_000_000L;

  /** Drift between two replies can make a punctual copy seem this late. */
  private static final long DRIFT_NANOS = 1_000_000L;

  /** While chrony corrects a clock, that runs up to a twelfth faster or slower. */
  private static final int MAX_DRIFT_DIVISOR = 12;

  private final CopySession own;
  private long requestedAt;
  private long nextRequestAt;

  /** The clock of the last request that was answered. */
  private long answeredClock;

  /** The peer's session as its last reply proved it; 0: it has never replied. */
  private long peerSession;

  private long peerClock;

  /** Added to the peer's clock, gives the time at which a message arrives without any queueing. */
  private long offset;

  /** The peer's sessions that we last replied to, and last returned from {@link #pollNewPeer}. */
  private long repliedSession;

  private long reportedSession;

  /** When we last replied to a session that the peer has not proved. */
  private long unprovenRepliedAt;

  /** Creates a channel whose first request is due at once. */
  public CopyChannel(CopySession own, long nowNanos) {
    this.own = own;
    answeredClock = own.nextClock(nowNanos);
    requestedAt = nowNanos - MIN_REQUEST_GAP_NANOS;
    unprovenRepliedAt = requestedAt;
    nextRequestAt = nowNanos;
  }

  /** When {@link #pollRequest} has the next request. */
  public long deadlineNanos() {
    return nextRequestAt;
  }

  /** The request to send now; null: none is due. */
  public @Nullable Request pollRequest(long nowNanos) {
    if (nowNanos < nextRequestAt) {
      return null;
    }
    requestedAt = nowNanos;
    nextRequestAt = nowNanos + REQUEST_INTERVAL_NANOS;
    return new Request(own.id(), own.nextClock(nowNanos));
  }

  private void requestSoon() {
    nextRequestAt = Math.min(nextRequestAt, requestedAt + MIN_REQUEST_GAP_NANOS);
  }

  /** Returns the reply to send; null: the request is a replay, or one of too many that may be. */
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
    return new Reply(own.id(), own.nextClock(nowNanos), request.session(), request.clock());
  }

  /** Takes the peer's session and clock from a reply, unless that is late or replayed. */
  public void onReply(Reply reply, long arrivedNanos) {
    if (reply.requestSession() != own.id()
        || reply.requestClock() <= answeredClock
        || arrivedNanos - reply.requestClock() > REPLY_TIMEOUT_NANOS) {
      return;
    }
    // The reply was sent between our request and its arrival. A queue may have delayed it, so
    // within these bounds the offset rises no faster than clocks can drift.
    long earliest = reply.requestClock() - reply.clock();
    long latest = arrivedNanos - reply.clock();
    if (reply.session() == peerSession) {
      long drift = (reply.requestClock() - answeredClock) / MAX_DRIFT_DIVISOR;
      offset = Math.min(latest, Math.max(earliest, offset + drift));
      peerClock = Math.max(peerClock, reply.clock());
    } else {
      offset = latest;
      peerClock = reply.clock();
      peerSession = reply.session();
    }
    answeredClock = reply.requestClock();
  }

  /**
   * Checks a copy (V-92, V-93).
   *
   * @param maxDelayNanos a copy that was delayed for longer is dropped
   * @return when it would have arrived without any delay; empty: it is to be dropped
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
    offset = Math.min(offset, arrivedNanos - copy.clock());
    long dueAt = Math.min(arrivedNanos, copy.clock() + offset + DRIFT_NANOS);
    if (arrivedNanos - dueAt > maxDelayNanos) {
      requestSoon(); // The peer's clock may have stopped for a while, as in a paused VM.
      return OptionalLong.empty();
    }
    return OptionalLong.of(dueAt);
  }

  /**
   * Returns true once for each process of the peer, when that begins to accept our copies. It has
   * dropped the earlier ones.
   */
  public boolean pollNewPeer() {
    if (repliedSession != peerSession || reportedSession == peerSession) {
      return false;
    }
    reportedSession = peerSession;
    return true;
  }

  /** Whether the peer has answered one of the last few requests. */
  public boolean isAnswering(long nowNanos) {
    return peerSession != 0 && nowNanos - answeredClock < 3 * REQUEST_INTERVAL_NANOS;
  }
}
