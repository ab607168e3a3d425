package dev.sluice.sync.machine;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.lvs.connection.SharedConnection.Server;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Servers that the peers' connections use and that are not configured here. Only {@link #note} and
 * {@link #list} read the configuration, and belong to its thread.
 */
public final class MissingServers {
  /** For a peer that is gone: one that is connected is asked for a full copy before. */
  private static final long REMEMBERED_NANOS = 900_000_000_000L;

  /** Limit of servers to remember for a peer: one is enough for a warning. */
  private static final int MOST = 1_000;

  private final BiPredicate<VirtualServer.Key, RealKey> lacks;
  private final Map<InetAddress, Map<Server, Long>> byPeer = new HashMap<>();

  /** None is missing yet; {@code lacks} says whether a service has no such server here. */
  public MissingServers(BiPredicate<VirtualServer.Key, RealKey> lacks) {
    this.lacks = lacks;
  }

  /**
   * Notes the servers of a peer's connections. One that both directors have removed is no
   * difference, and only has its last connections.
   */
  public synchronized void note(
      InetAddress peer, List<SharedConnection> connections, long nowNanos) {
    Map<Server, Long> lastUsed = lastUsed(peer);
    Set<Server> servers = new HashSet<>();
    // A link names a server by the same object again and again, which spares hashing its addresses.
    Set<Server> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    for (SharedConnection c : connections) {
      if (seen.add(c.server())) {
        servers.add(c.server());
      }
    }
    for (Server s : servers) {
      if (s.removed()) {
        forget(peer, s);
      } else if ((lastUsed.size() < MOST || lastUsed.containsKey(s))
          && lacks.test(s.service(), s.real())) {
        lastUsed.put(s, nowNanos);
      }
    }
  }

  /** A peer has removed this server, too. */
  public synchronized void forget(InetAddress peer, Server removed) {
    lastUsed(peer).remove(new Server(removed.service(), removed.real(), removed.method()));
  }

  /** A peer sends all its connections again. */
  public synchronized void clear(InetAddress peer) {
    byPeer.remove(peer);
  }

  /**
   * When a peer last sent a connection to the missing server that has been quiet longest; null:
   * none is missing. One that was added here counts until the next {@link #list}.
   */
  public synchronized @Nullable Long usedAt(InetAddress peer) {
    Map<Server, Long> lastUsed = lastUsed(peer);
    return lastUsed.isEmpty() ? null : Collections.min(lastUsed.values());
  }

  /** Those that are still missing, in no order. */
  public synchronized List<Server> list(long nowNanos) {
    Set<Server> all = new HashSet<>();
    for (Map<Server, Long> lastUsed : byPeer.values()) {
      lastUsed
          .entrySet()
          .removeIf(e ->
              nowNanos - e.getValue() > REMEMBERED_NANOS
                  || !lacks.test(e.getKey().service(), e.getKey().real()));
      all.addAll(lastUsed.keySet());
    }
    return List.copyOf(all);
  }

  private Map<Server, Long> lastUsed(InetAddress peer) {
    return byPeer.computeIfAbsent(peer, _ -> new HashMap<>());
  }
}
