package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.PlaneSyncSettings.Recipient;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The directors that have requested sync records (UDP reports of new connections) from the local
 * data plane. A request is valid for as long as the sync link on which it arrived.
 *
 * <p>The sender threads add and remove requests, and the record listener passes the resulting list
 * to the data plane. This class is thread-safe.
 */
public final class SyncRecordRecipients {
  /**
   * A change of a recipient's clock offset below this value is not worth an update of the data
   * plane. The data plane adds the offset to its own clock, to stamp each record with the
   * recipient's time.
   */
  private static final long TOLERANCE_NANOS = 5_000_000;

  /** Two clocks drift apart by less than the elapsed time divided by this number. */
  private static final int MAX_DRIFT_DIVISOR = 1_000;

  /** The current requests, by the link on which they arrived. */
  private final Map<Object, Subscription> subscriptions = new LinkedHashMap<>();

  private record Subscription(long incarnationId, Recipient recipient, long sinceNanos) {}

  /** Creates an empty list of recipients. */
  public SyncRecordRecipients() {}

  /**
   * Adds or renews a request, and returns whether the result of {@link #all} has changed.
   *
   * @param incarnationId the random ID of the requesting process
   */
  public synchronized boolean onRequest(
      Object link, long incarnationId, Recipient requested, long nowNanos) {
    Subscription existing = subscriptions.get(link);
    if (existing != null && existing.recipient().channel() == requested.channel()) {
      // A request that is read late makes the requester's clock appear slow. The offset may
      // therefore decrease only by as much as drift can explain.
      long offsetChange = requested.clockOffsetNanos() - existing.recipient().clockOffsetNanos();
      long maxDrift = (nowNanos - existing.sinceNanos()) / MAX_DRIFT_DIVISOR;
      if (Math.abs(offsetChange) < TOLERANCE_NANOS || -offsetChange > maxDrift) {
        return false;
      }
    }
    subscriptions
        .values()
        .removeIf(other -> other.incarnationId() == incarnationId && !other.equals(existing));
    subscriptions.put(link, new Subscription(incarnationId, requested, nowNanos));
    return true;
  }

  /**
   * Removes the request of a link that has ended or has canceled it. Returns whether the result of
   * {@link #all} has changed.
   */
  public synchronized boolean remove(Object link) {
    return subscriptions.remove(link) != null;
  }

  /** Returns the recipients, in the order of their first requests. */
  public synchronized List<Recipient> all() {
    return subscriptions.values().stream().map(Subscription::recipient).toList();
  }

  /**
   * Returns whether a peer has requested records from this director, which shows that it supports
   * records and has a data plane.
   */
  public synchronized boolean hasRequested(ReceivingLink peer) {
    return subscriptions.values().stream()
        .anyMatch(subscription -> subscription.incarnationId() == peer.incarnationId());
  }
}
