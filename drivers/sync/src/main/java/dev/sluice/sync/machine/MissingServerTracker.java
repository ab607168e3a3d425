package dev.sluice.sync.machine;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the real servers that the peers' connections use, but that are not configured on this
 * director. Such connections would break in a failover, so the status warns about these servers.
 *
 * <p>The daemon's {@code PlaneConnectionAccess} passes every received batch through {@link
 * #insert}. That method and {@link #list} read the configuration, and must run on the core thread.
 * The other methods may be called from any thread.
 */
public final class MissingServerTracker {
  /**
   * How long a server is remembered after its last use. This matters only for a peer that is gone.
   * A connected peer is asked earlier to send all of its connections again, which clears its
   * servers.
   */
  private static final long RETENTION_NANOS = 900_000_000_000L;

  /**
   * The maximum number of servers that are remembered for one peer. One is already enough for a
   * warning.
   */
  private static final int MAX_SERVERS_PER_PEER = 1_000;

  private final BiPredicate<VirtualServer.Key, RealKey> isMissing;
  private final BiPredicate<InetAddress, Server> isOfOtherSite;
  private final Map<InetAddress, Map<Server, Long>> byPeer = new HashMap<>();

  /**
   * Creates an empty tracker.
   *
   * @param isMissing tests whether the local configuration lacks a server of a service
   * @param isOfOtherSite tests whether only the given peer's site is meant to have a server
   */
  public MissingServerTracker(
      BiPredicate<VirtualServer.Key, RealKey> isMissing,
      BiPredicate<InetAddress, Server> isOfOtherSite) {
    this.isMissing = isMissing;
    this.isOfOtherSite = isOfOtherSite;
  }

  /**
   * Records the servers of a peer's connections, and inserts the connections through {@code store}.
   * Connections to servers that only the peer's site has are skipped but counted as inserted,
   * because nobody expects them to continue here.
   */
  public InsertResult insert(
      InetAddress peer,
      List<SyncedConnection> connections,
      long nowNanos,
      Function<List<SyncedConnection>, InsertResult> store) {
    // A link uses the same object for a server again and again, so an identity map avoids hashing
    // its addresses.
    var isForeign = new IdentityHashMap<Server, Boolean>();
    Function<Server, Boolean> foreignTest = server -> isOfOtherSite.test(peer, server);
    List<SyncedConnection> relevant = new ArrayList<>(connections.size());
    for (SyncedConnection connection : connections) {
      if (!isForeign.computeIfAbsent(connection.server(), foreignTest)) {
        relevant.add(connection);
      }
    }
    isForeign.values().removeIf(foreignServer -> foreignServer);
    recordUse(peer, isForeign.keySet(), nowNanos);
    return store.apply(relevant).plus(connections.size() - relevant.size(), 0);
  }

  /**
   * Records the use of those servers that are missing here. A server that both directors have
   * removed is not a difference between them; it only has its last connections.
   */
  private synchronized void recordUse(InetAddress peer, Set<Server> servers, long nowNanos) {
    Map<Server, Long> lastUsed = lastUsed(peer);

    for (Server s : servers) {
      if (s.removed()) {
        forget(peer, s);
      } else if ((lastUsed.size() < MAX_SERVERS_PER_PEER || lastUsed.containsKey(s))
          && isMissing.test(s.service(), s.real())) {
        lastUsed.put(s, nowNanos);
      }
    }
  }

  /** Forgets a server that the peer has removed, too. */
  public synchronized void forget(InetAddress peer, Server removed) {
    lastUsed(peer).remove(new Server(removed.service(), removed.real(), removed.method()));
  }

  /** Forgets all servers of a peer, which is about to send all of its connections again. */
  public synchronized void clear(InetAddress peer) {
    byPeer.remove(peer);
  }

  /**
   * Returns when the peer last sent a connection to the missing server that has been unused for the
   * longest time, or null if no server is missing. A server that has been configured meanwhile
   * still counts until the next call of {@link #list}.
   */
  public synchronized @Nullable Long oldestLastUse(InetAddress peer) {
    Map<Server, Long> lastUsed = lastUsed(peer);
    return lastUsed.isEmpty() ? null : Collections.min(lastUsed.values());
  }

  /**
   * Drops the servers that have expired or are no longer missing, and returns the rest in no
   * particular order.
   */
  public synchronized List<Server> list(long nowNanos) {
    Set<Server> all = new HashSet<>();
    for (var peer : byPeer.entrySet()) {
      Map<Server, Long> lastUsed = peer.getValue();
      lastUsed
          .entrySet()
          .removeIf(e ->
              nowNanos - e.getValue() > RETENTION_NANOS
                  || isOfOtherSite.test(peer.getKey(), e.getKey())
                  || !isMissing.test(e.getKey().service(), e.getKey().real()));
      all.addAll(lastUsed.keySet());
    }
    return List.copyOf(all);
  }

  private Map<Server, Long> lastUsed(InetAddress peer) {
    return byPeer.computeIfAbsent(peer, _ -> new HashMap<>());
  }
}
