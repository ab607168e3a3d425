package dev.sluice.vrrp.copy;

import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Ensures that a VRRP instance processes each advert only once, although the advert may arrive on
 * two paths: directly as a VRRP packet, and as a copy in a UDP datagram (rule V-94 in
 * docs/development/vrrp.md).
 *
 * <p>Direct adverts have no sequence number. Two arrivals on different paths therefore count as the
 * same advert if they have the same sender and priority, and are at most half an advert interval
 * apart. The class also detects routers whose adverts arrive only as copies, as happens when a
 * firewall drops VRRP.
 *
 * <p>The driver's {@code AdvertCopyTransport} keeps one deduplicator per instance, and uses it only
 * on the VRRP thread.
 */
public final class AdvertDeduplicator {
  /**
   * Bounds the memory use, because without authentication anyone on the link can send adverts from
   * many addresses.
   */
  private static final int MAX_SENDERS = 16;

  private static final int MAX_UNMATCHED = 8;

  /**
   * After this many advert intervals in which only copies arrive, the loss of the direct adverts is
   * no longer random.
   */
  private static final int COPY_ONLY_INTERVALS = 4;

  /**
   * A time in the distant past. It is halved so that subtracting it from a time cannot overflow.
   */
  private static final long NEVER = Long.MIN_VALUE / 2;

  /** The state of each sender, least recently used first. */
  private final LinkedHashMap<InetAddress, Sender> senders = new LinkedHashMap<>();

  private record Arrival(boolean direct, int priority, long atNanos) {}

  private static final class Sender {
    /** When the last valid direct advert arrived. */
    long lastDirectAt = NEVER;

    /**
     * When the current run of copies without any direct advert began. {@code lastCopyAt} is the end
     * of that run.
     */
    long firstCopyAt = NEVER;

    long lastCopyAt = NEVER;
    long intervalNanos;

    /**
     * The adverts that were delivered to the instance and may still arrive on the other path. All
     * entries come from the same path.
     */
    final ArrayDeque<Arrival> unmatched = new ArrayDeque<>();

    void add(Arrival arrival) {
      // Once a newer advert has arrived on the other path, a repetition of an earlier advert
      // carries new information, and must not be dropped as a duplicate.
      unmatched.removeIf(earlier -> earlier.direct != arrival.direct);
      if (unmatched.size() == MAX_UNMATCHED) {
        unmatched.removeFirst();
      }
      unmatched.add(arrival);
    }

    /**
     * Removes the entry for the same advert from the other path, and returns whether there was one.
     */
    boolean removeMatch(Arrival arrival) {
      unmatched.removeIf(earlier -> arrival.atNanos - earlier.atNanos > intervalNanos / 2);
      for (var iterator = unmatched.iterator(); iterator.hasNext(); ) {
        Arrival earlier = iterator.next();
        if (earlier.direct != arrival.direct && earlier.priority == arrival.priority) {
          iterator.remove();
          return true;
        }
      }
      return false;
    }

    boolean hasRecentCopy(long nowNanos) {
      return nowNanos - lastCopyAt <= COPY_ONLY_INTERVALS * intervalNanos;
    }

    boolean sendsOnlyCopies(long nowNanos) {
      return hasRecentCopy(nowNanos)
          && lastCopyAt - firstCopyAt >= COPY_ONLY_INTERVALS * intervalNanos;
    }
  }

  /** Creates the deduplicator for an instance that has not received any advert. */
  public AdvertDeduplicator() {}

  /**
   * Returns whether the copy of this direct advert has already arrived, in which case the caller
   * drops the advert. Call this method only once per advert, because it consumes the match.
   */
  public boolean matchDirect(InetAddress source, int priority, long arrivedNanos) {
    Sender sender = senders.get(source);
    if (sender == null || !sender.removeMatch(new Arrival(true, priority, arrivedNanos))) {
      return false;
    }
    sender.lastCopyAt = NEVER;
    return true;
  }

  /** Records that a direct advert was valid and was delivered to the instance. */
  public void onDirect(InetAddress source, int priority, long arrivedNanos, long intervalNanos) {
    Sender sender = getOrAddSender(source);
    sender.lastCopyAt = NEVER;
    sender.lastDirectAt = arrivedNanos;
    sender.intervalNanos = intervalNanos;
    sender.add(new Arrival(true, priority, arrivedNanos));
  }

  /**
   * Returns whether the advert in this copy, or a later advert, has already arrived directly, in
   * which case the caller drops the copy.
   *
   * @param undelayedAtNanos when the copy would have arrived without queueing delay
   */
  public boolean matchCopy(InetAddress source, int priority, long undelayedAtNanos) {
    Sender sender = senders.get(source);
    return sender != null
        && (sender.removeMatch(new Arrival(false, priority, undelayedAtNanos))
            || sender.lastDirectAt > undelayedAtNanos);
  }

  /** Returns whether no valid advert has arrived yet. */
  public boolean isEmpty() {
    return senders.isEmpty();
  }

  /** Records that the advert in a copy was valid and was delivered to the instance. */
  public void onCopy(InetAddress source, int priority, long undelayedAtNanos, long intervalNanos) {
    Sender sender = getOrAddSender(source);
    if (!sender.hasRecentCopy(undelayedAtNanos)) {
      sender.firstCopyAt = undelayedAtNanos;
    }
    sender.lastCopyAt = undelayedAtNanos;
    sender.intervalNanos = intervalNanos;
    sender.add(new Arrival(false, priority, undelayedAtNanos));
  }

  /**
   * Returns the routers whose adverts have arrived only as copies for several intervals, and still
   * do.
   */
  public List<InetAddress> onlyCopiesFrom(long nowNanos) {
    return senders.entrySet().stream()
        .filter(entry -> entry.getValue().sendsOnlyCopies(nowNanos))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns whether {@link #onlyCopiesFrom} has any router. It is cheap enough for each advert. */
  public boolean hasOnlyCopies(long nowNanos) {
    for (Sender sender : senders.values()) {
      if (sender.sendsOnlyCopies(nowNanos)) {
        return true;
      }
    }
    return false;
  }

  private Sender getOrAddSender(InetAddress source) {
    Sender known = senders.get(source);
    Sender sender = known == null ? new Sender() : known;
    senders.putLast(source, sender);
    if (senders.size() > MAX_SENDERS) {
      senders.pollFirstEntry();
    }
    return sender;
  }
}
