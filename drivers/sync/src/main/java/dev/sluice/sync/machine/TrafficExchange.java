package dev.sluice.sync.machine;

import dev.sluice.sync.PeerTraffic;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.TrafficCounts;
import dev.sluice.sync.codec.Message;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the peers' traffic counts on demand, and offers ours. While nobody asks, nothing is sent.
 * All links of a director share one exchange, and any thread may use it.
 */
public final class TrafficExchange {
  private static final long MILLI = 1_000_000;

  /** Counts change once a second, so younger ones are not fetched again. */
  private static final long FRESH_NANOS = 800 * MILLI;

  /** A caller that polls uses the previous answer instead of waiting for the next. */
  private static final long USABLE_NANOS = 2_500 * MILLI;

  private final Runnable wanted;
  private final Map<InetAddress, Peer> peers = new HashMap<>();
  private long requests;
  private long requestedAt;
  private long answers;
  private TrafficCounts own = new TrafficCounts(Map.of());

  /** A connected peer that has offered its counts. */
  private static final class Peer {
    @Nullable TrafficCounts counts;
    long receivedAt;

    /** Whether a caller has waited for it in vain since its last answer. */
    boolean overdue;

    boolean isYoungerThan(long nanos, long now) {
      return counts != null && now - receivedAt < nanos;
    }
  }

  /**
   * Creates an exchange without peers.
   *
   * @param wanted called when a peer asks; it must not block, and has {@link #answer} called soon
   */
  public TrafficExchange(Runnable wanted) {
    this.wanted = wanted;
  }

  /** Asks the peers unless their counts are fresh; returns whether the links have to be woken. */
  public synchronized boolean request(long now) {
    boolean fresh = peers.values().stream().allMatch(peer -> peer.isYoungerThan(FRESH_NANOS, now));
    if (fresh || (requests > 0 && now - requestedAt < FRESH_NANOS)) {
      return false;
    }
    requests++;
    requestedAt = now;
    return true;
  }

  /**
   * Waits until each peer's counts are usable. A peer that misses the timeout is not waited for
   * again until it has answered, so a dead peer delays only one caller.
   */
  public synchronized void await(LongSupplier clock, long timeoutNanos)
      throws InterruptedException {
    long deadline = clock.getAsLong() + timeoutNanos;
    while (true) {
      long now = clock.getAsLong();
      List<Peer> awaited =
          peers.values().stream()
              .filter(
                  peer -> !peer.overdue && !peer.isYoungerThan(USABLE_NANOS - timeoutNanos, now))
              .toList();
      if (awaited.isEmpty() || deadline - now <= 0) {
        awaited.forEach(peer -> peer.overdue = true);
        return;
      }
      TimeUnit.NANOSECONDS.timedWait(this, deadline - now);
    }
  }

  /** What is known of a peer now. */
  public synchronized PeerTraffic of(SyncSnapshot.Peer peer, long now) {
    Peer known = peers.get(peer.address());
    boolean usable = known != null && known.isYoungerThan(USABLE_NANOS, now);
    return new PeerTraffic(peer, known != null && usable ? known.counts : null, known != null);
  }

  /** Sets our counts, which the links send once. They have to be woken. */
  public synchronized void answer(TrafficCounts counts) {
    own = counts;
    answers++;
  }

  /** Handles a message from a peer's sender; returns false if it is not about traffic. */
  boolean onMessage(InetAddress from, Message message, long now) {
    switch (message) {
      case Message.OffersTraffic _ -> onOffer(from);
      case Message.WantTraffic _ -> wanted.run();
      case Message.Traffic(TrafficCounts counts) -> onCounts(from, counts, now);
      default -> {
        return false;
      }
    }
    return true;
  }

  private synchronized void onOffer(InetAddress from) {
    peers.put(from, new Peer());
  }

  private synchronized void onCounts(InetAddress from, TrafficCounts counts, long now) {
    Peer peer = new Peer();
    peer.counts = counts;
    peer.receivedAt = now;
    peers.put(from, peer);
    notifyAll();
  }

  /** The connection from this peer has ended. */
  synchronized void onClosed(InetAddress from) {
    peers.remove(from);
    notifyAll();
  }

  /** What one sending link has yet to send. A new link does not send earlier answers. */
  synchronized Outbox newOutbox() {
    return new Outbox(requests, answers);
  }

  /** The messages that are due on one link. */
  final class Outbox {
    private boolean offered;
    private long sentRequests;
    private long sentAnswers;

    private Outbox(long sentRequests, long sentAnswers) {
      this.sentRequests = sentRequests;
      this.sentAnswers = sentAnswers;
    }

    boolean isUrgent() {
      synchronized (TrafficExchange.this) {
        return sentRequests != requests || sentAnswers != answers;
      }
    }

    List<Message> take() {
      List<Message> due = new ArrayList<>();
      synchronized (TrafficExchange.this) {
        if (!offered) {
          due.add(new Message.OffersTraffic());
        }
        if (sentRequests != requests) {
          due.add(new Message.WantTraffic());
        }
        if (sentAnswers != answers) {
          due.add(new Message.Traffic(own));
        }
        offered = true;
        sentRequests = requests;
        sentAnswers = answers;
      }
      return due;
    }
  }
}
