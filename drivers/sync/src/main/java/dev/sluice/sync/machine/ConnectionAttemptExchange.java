package dev.sluice.sync.machine;

import dev.sluice.sync.ConnectionAttemptCounts;
import dev.sluice.sync.PeerConnectionAttempts;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.codec.SyncMessage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges counts of recent connection attempts with the peers on demand, so that reports can show
 * the rates of the whole cluster. The sync protocol calls these counts <em>traffic</em>. No counts
 * are sent while nobody asks for them.
 *
 * <p>A caller uses {@link #request}, then {@link #await}, and then reads each peer's counts with
 * {@link #trafficOf}. In the other direction, a peer's request triggers a callback, which responds
 * through {@link #publishCounts}. Each outbound link takes the messages to send from its own {@link
 * Outbox}.
 *
 * <p>The daemon's {@code ConnectionSyncService} creates one exchange for all links. It is
 * thread-safe.
 */
public final class ConnectionAttemptExchange {
  private static final long NANOS_PER_MILLI = 1_000_000;

  /**
   * Counts that are younger than this are not fetched again, because they change only once a
   * second.
   */
  private static final long REFRESH_INTERVAL_NANOS = 800 * NANOS_PER_MILLI;

  /**
   * The maximum age of usable counts. It lets a caller that polls use the previous response instead
   * of waiting for the next.
   */
  private static final long MAX_AGE_NANOS = 2_500 * NANOS_PER_MILLI;

  private final Runnable onRequested;
  private final Map<InetAddress, Peer> peers = new HashMap<>();
  private long requestCount;
  private long requestedAt;
  private long responseCount;
  private ConnectionAttemptCounts localCounts = new ConnectionAttemptCounts(Map.of());

  /** The state of a connected peer that has offered its counts. */
  private static final class Peer {
    @Nullable ConnectionAttemptCounts counts;
    long receivedAt;

    /** Whether a caller has timed out waiting for this peer since its last response. */
    boolean overdue;

    boolean isYoungerThan(long nanos, long now) {
      return counts != null && now - receivedAt < nanos;
    }
  }

  /**
   * Creates an exchange without peers.
   *
   * @param onRequested called when a peer requests the local counts. It must not block, and must
   *     arrange for {@link #publishCounts} to be called soon.
   */
  public ConnectionAttemptExchange(Runnable onRequested) {
    this.onRequested = onRequested;
  }

  /**
   * Requests the peers' counts, unless they are recent or were just requested. Returns whether the
   * caller must wake the links to send the request.
   */
  public synchronized boolean request(long now) {
    boolean upToDate =
        peers.values().stream().allMatch(peer -> peer.isYoungerThan(REFRESH_INTERVAL_NANOS, now));
    if (upToDate || (requestCount > 0 && now - requestedAt < REFRESH_INTERVAL_NANOS)) {
      return false;
    }
    requestCount++;
    requestedAt = now;
    return true;
  }

  /**
   * Waits until the counts of every peer are usable. A peer that misses the timeout is not waited
   * for again until it has responded, so a dead peer delays only one caller.
   */
  public synchronized void await(LongSupplier clock, long timeoutNanos)
      throws InterruptedException {
    long deadline = clock.getAsLong() + timeoutNanos;
    while (true) {
      long now = clock.getAsLong();
      // Subtract the timeout, so that counts which are accepted now are still usable when the wait
      // ends.
      List<Peer> awaited =
          peers.values().stream()
              .filter(
                  peer -> !peer.overdue && !peer.isYoungerThan(MAX_AGE_NANOS - timeoutNanos, now))
              .toList();
      if (awaited.isEmpty() || deadline - now <= 0) {
        awaited.forEach(peer -> peer.overdue = true);
        return;
      }
      TimeUnit.NANOSECONDS.timedWait(this, deadline - now);
    }
  }

  /** Returns what is currently known about a peer's traffic. */
  public synchronized PeerConnectionAttempts trafficOf(SyncSnapshot.Peer peer, long now) {
    Peer state = peers.get(peer.address());
    boolean usable = state != null && state.isYoungerThan(MAX_AGE_NANOS, now);
    return new PeerConnectionAttempts(
        peer, state != null && usable ? state.counts : null, state != null);
  }

  /** Sets the local counts, which each link then sends once. The caller must wake the links. */
  public synchronized void publishCounts(ConnectionAttemptCounts counts) {
    localCounts = counts;
    responseCount++;
  }

  /**
   * Handles a message on the inbound link from a peer. Returns false if the message is not about
   * traffic.
   */
  boolean onMessage(InetAddress address, SyncMessage message, long now) {
    switch (message) {
      case SyncMessage.TrafficOffer _ -> onOffer(address);
      case SyncMessage.TrafficRequest _ -> onRequested.run();
      case SyncMessage.Traffic(ConnectionAttemptCounts counts) -> onCounts(address, counts, now);
      default -> {
        return false;
      }
    }
    return true;
  }

  private synchronized void onOffer(InetAddress address) {
    peers.put(address, new Peer());
  }

  private synchronized void onCounts(
      InetAddress address, ConnectionAttemptCounts counts, long now) {
    Peer peer = new Peer();
    peer.counts = counts;
    peer.receivedAt = now;
    peers.put(address, peer);
    notifyAll();
  }

  /** Forgets a peer whose inbound link has ended. */
  synchronized void onClosed(InetAddress address) {
    peers.remove(address);
    notifyAll();
  }

  /**
   * Creates the outbox for a new outbound link. The link does not send earlier requests or
   * responses.
   */
  synchronized Outbox newOutbox() {
    return new Outbox(requestCount, responseCount);
  }

  /** Tracks which traffic messages one outbound link still has to send. */
  final class Outbox {
    private boolean offered;
    private long sentRequests;
    private long sentResponses;

    private Outbox(long sentRequests, long sentResponses) {
      this.sentRequests = sentRequests;
      this.sentResponses = sentResponses;
    }

    boolean isUrgent() {
      synchronized (ConnectionAttemptExchange.this) {
        return sentRequests != requestCount || sentResponses != responseCount;
      }
    }

    List<SyncMessage> drain() {
      List<SyncMessage> messages = new ArrayList<>();
      synchronized (ConnectionAttemptExchange.this) {
        if (!offered) {
          messages.add(new SyncMessage.TrafficOffer());
        }
        if (sentRequests != requestCount) {
          messages.add(new SyncMessage.TrafficRequest());
        }
        if (sentResponses != responseCount) {
          messages.add(new SyncMessage.Traffic(localCounts));
        }
        offered = true;
        sentRequests = requestCount;
        sentResponses = responseCount;
      }
      return messages;
    }
  }
}
