package dev.sluice.vrrp.copy;

import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Passes each advert of one instance on once, although it may arrive both directly and as a copy
 * (V-94), and notices when only copies arrive. Direct adverts have no sequence number, so arrivals
 * within half an advert interval count as the same advert. Used by one thread.
 */
public final class AdvertArrivals {
  /** Anybody on the link can send adverts from any number of addresses. */
  private static final int MAX_SENDERS = 16;

  private static final int MAX_UNMATCHED = 8;

  /** So many intervals without a direct advert are more than chance. */
  private static final int INTERVALS = 4;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private final LinkedHashMap<InetAddress, Sender> senders = new LinkedHashMap<>();

  private record PassedCopy(int priority, long atNanos) {}

  private static final class Sender {
    /** When the last direct advert that was passed on arrived. */
    long directAt = NEVER;

    /** The first and the last of the copies since any direct advert arrived. */
    long firstCopyAt = NEVER;

    long lastCopyAt = NEVER;
    long intervalNanos;

    /** Copies that were passed on, and whose direct advert may still arrive. */
    final ArrayDeque<PassedCopy> unmatched = new ArrayDeque<>();

    boolean hasRecentCopy(long nowNanos) {
      return nowNanos - lastCopyAt <= INTERVALS * intervalNanos;
    }
  }

  /** Creates the record of an instance that has heard nobody yet. */
  public AdvertArrivals() {}

  /** Records a direct advert; false: its copy was faster, and has been passed on. */
  public boolean onDirect(InetAddress source, int priority, long arrivedNanos) {
    Sender sender = sender(source);
    sender.lastCopyAt = NEVER;
    sender.unmatched.removeIf(copy -> arrivedNanos - copy.atNanos > sender.intervalNanos / 2);
    for (var copies = sender.unmatched.iterator(); copies.hasNext(); ) {
      if (copies.next().priority == priority) {
        copies.remove();
        return false;
      }
    }
    sender.directAt = arrivedNanos;
    return true;
  }

  /** Whether the advert of a copy, or a later advert, has arrived directly. */
  public boolean isDuplicate(InetAddress source, long dueNanos, long intervalNanos) {
    Sender sender = senders.get(source);
    return sender != null && sender.directAt > dueNanos - intervalNanos / 2;
  }

  /** Records that a copy is passed on. */
  public void onCopy(InetAddress source, int priority, long dueNanos, long intervalNanos) {
    Sender sender = sender(source);
    if (!sender.hasRecentCopy(dueNanos)) {
      sender.firstCopyAt = dueNanos;
    }
    sender.lastCopyAt = dueNanos;
    sender.intervalNanos = intervalNanos;
    if (sender.unmatched.size() == MAX_UNMATCHED) {
      sender.unmatched.removeFirst();
    }
    sender.unmatched.add(new PassedCopy(priority, dueNanos));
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
