package dev.sluice.vrrp.copy;

import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Passes each advert of one instance on once, although it may arrive both directly and as a copy
 * (V-94), and notices when only copies arrive. Direct adverts have no sequence number, so arrivals
 * with the same priority within half an advert interval count as the same advert. Used by one
 * thread.
 */
public final class AdvertArrivals {
  /** Without authentication, anybody on the link can send adverts from many addresses. */
  private static final int MAX_SENDERS = 16;

  private static final int MAX_UNMATCHED = 8;

  /** So many intervals without a direct advert are more than chance. */
  private static final int INTERVALS = 4;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private final LinkedHashMap<InetAddress, Sender> senders = new LinkedHashMap<>();

  private record Arrival(boolean direct, int priority, long atNanos) {}

  private static final class Sender {
    /** When the last valid direct advert arrived. */
    long directAt = NEVER;

    /** The first and the last of the copies since any direct advert arrived. */
    long firstCopyAt = NEVER;

    long lastCopyAt = NEVER;
    long intervalNanos;

    /** Adverts that were passed on, all from one path, and may still arrive on the other path. */
    final ArrayDeque<Arrival> unmatched = new ArrayDeque<>();

    void add(Arrival arrival) {
      // After an advert from the other path, a repetition of an earlier one is news again.
      unmatched.removeIf(earlier -> earlier.direct != arrival.direct);
      if (unmatched.size() == MAX_UNMATCHED) {
        unmatched.removeFirst();
      }
      unmatched.add(arrival);
    }

    /** Removes the same advert from the other path; false: there is none. */
    boolean match(Arrival arrival) {
      unmatched.removeIf(earlier -> arrival.atNanos - earlier.atNanos > intervalNanos / 2);
      for (var all = unmatched.iterator(); all.hasNext(); ) {
        Arrival earlier = all.next();
        if (earlier.direct != arrival.direct && earlier.priority == arrival.priority) {
          all.remove();
          return true;
        }
      }
      return false;
    }

    boolean hasRecentCopy(long nowNanos) {
      return nowNanos - lastCopyAt <= INTERVALS * intervalNanos;
    }
  }

  /** Creates the record of an instance that has heard nobody yet. */
  public AdvertArrivals() {}

  /** Whether the copy of a direct advert was faster. Ask once, and drop the advert if so. */
  public boolean matchDirect(InetAddress source, int priority, long arrivedNanos) {
    Sender sender = senders.get(source);
    if (sender == null || !sender.match(new Arrival(true, priority, arrivedNanos))) {
      return false;
    }
    sender.lastCopyAt = NEVER;
    return true;
  }

  /** Records that a direct advert was valid, and was passed on. */
  public void onDirect(InetAddress source, int priority, long arrivedNanos, long intervalNanos) {
    Sender sender = sender(source);
    sender.lastCopyAt = NEVER;
    sender.directAt = arrivedNanos;
    sender.intervalNanos = intervalNanos;
    sender.add(new Arrival(true, priority, arrivedNanos));
  }

  /** Whether the advert of a copy, or a later one, has arrived directly. Drop the copy if so. */
  public boolean matchCopy(InetAddress source, int priority, long dueNanos) {
    Sender sender = senders.get(source);
    return sender != null
        && (sender.match(new Arrival(false, priority, dueNanos)) || sender.directAt > dueNanos);
  }

  /** Whether no valid advert has arrived yet. */
  public boolean isEmpty() {
    return senders.isEmpty();
  }

  /** Records that the advert in a copy was valid, and was passed on. */
  public void onCopy(InetAddress source, int priority, long dueNanos, long intervalNanos) {
    Sender sender = sender(source);
    if (!sender.hasRecentCopy(dueNanos)) {
      sender.firstCopyAt = dueNanos;
    }
    sender.lastCopyAt = dueNanos;
    sender.intervalNanos = intervalNanos;
    sender.add(new Arrival(false, priority, dueNanos));
  }

  /** The routers whose adverts have been arriving only as copies, and still do. */
  public List<InetAddress> onlyCopiesFrom(long nowNanos) {
    return senders.entrySet().stream()
        .filter(entry -> {
          Sender sender = entry.getValue();
          return sender.hasRecentCopy(nowNanos)
              && sender.lastCopyAt - sender.firstCopyAt >= INTERVALS * sender.intervalNanos;
        })
        .map(Map.Entry::getKey)
        .toList();
  }

  private Sender sender(InetAddress source) {
    Sender known = senders.get(source);
    Sender sender = known == null ? new Sender() : known;
    senders.putLast(source, sender);
    if (senders.size() > MAX_SENDERS) {
      senders.pollFirstEntry();
    }
    return sender;
  }
}
