package dev.sluice.sync.driver;

import dev.sluice.sync.SyncSnapshot.Way;
import dev.sluice.sync.machine.Timing;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The directors that receive our connections, and the state of each. */
final class ConnectedReceivers {
  /** Limit of directors at a time. */
  static final int MOST = 16;

  private static final int REMEMBERED = 4 * MOST;
  private static final DirectionStatus NOBODY =
      new DirectionStatus("it does not receive our connections", () -> {});

  /**
   * Connections by the number of the receiver's process: one that connects again has lost its old
   * connection.
   */
  private final Map<Long, PeerLink> links = new HashMap<>();

  /** Receivers by the address that they connect from, the latest last. */
  private final Map<InetAddress, Known> known =
      new LinkedHashMap<>(REMEMBERED, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<InetAddress, Known> eldest) {
          return size() > REMEMBERED;
        }
      };

  private record Known(long director, DirectionStatus status) {}

  private final Runnable changed;

  /** {@code changed} is called after each change, without a lock. */
  ConnectedReceivers(Runnable changed) {
    this.changed = changed;
  }

  /** Adds a director that has connected. Null: there are enough. */
  @Nullable DirectionStatus comes(InetAddress from, long director, PeerLink link) {
    PeerLink before;
    DirectionStatus status;
    synchronized (this) {
      if (links.size() == MOST && !links.containsKey(director)) {
        return null;
      }
      before = links.put(director, link);
      Known old = known.get(from);
      status = old == null ? new DirectionStatus("", changed) : old.status();
      known.put(from, new Known(director, status));
    }
    if (before != null) {
      before.close("it has connected again");
    }
    changed.run();
    return status;
  }

  /** Removes a director whose connection ended. False: it has another one already. */
  boolean leaves(long director, PeerLink link) {
    synchronized (this) {
      if (!links.remove(director, link)) {
        return false;
      }
    }
    changed.run();
    return true;
  }

  /**
   * The state of the direction to a peer.
   *
   * @param director by which it is known if it comes from another address of its own; 0: not known
   */
  synchronized Way way(InetAddress peer, long director) {
    Known found = known.get(peer);
    if (found == null && director != 0) {
      found =
          known.values().stream().filter(k -> k.director() == director).findFirst().orElse(null);
    }
    return (found == null ? NOBODY : found.status()).way();
  }

  /** The directors that take our connections now, and have none of these addresses and numbers. */
  synchronized List<InetAddress> others(Set<InetAddress> addresses, Set<Long> numbers) {
    return known.entrySet().stream()
        .filter(e -> links.containsKey(e.getValue().director()))
        .filter(e -> !addresses.contains(e.getKey()) && !numbers.contains(e.getValue().director()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private synchronized List<PeerLink> links() {
    return List.copyOf(links.values());
  }

  /** Ends connections of directors that have stopped reading: their threads wait in a write. */
  void dropStalled() {
    for (PeerLink link : links()) {
      if (link.stalled(Timing.PATIENCE)) {
        link.close("it read nothing for " + Timing.seconds(Timing.PATIENCE) + " s");
      }
    }
  }

  /** Ends connections whose key has been dropped. */
  void check(CurrentKey keys) {
    links().forEach(keys::check);
  }

  void close() {
    links().forEach(PeerLink::close);
  }
}
