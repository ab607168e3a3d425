package dev.sluice.sync.machine;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionStore.Entered;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.lvs.connection.SharedConnection.Server;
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
 * Servers that the peers' connections use and that are not configured here. Only {@link #enter} and
 * {@link #list} read the configuration, and belong to its thread.
 */
public final class MissingServers {
  /** For a peer that is gone: one that is connected is asked for a full copy before. */
  private static final long REMEMBERED_NANOS = 900_000_000_000L;

  /** Limit of servers to remember for a peer: one is enough for a warning. */
  private static final int MOST = 1_000;

  private final BiPredicate<VirtualServer.Key, RealKey> lacks;
  private final BiPredicate<InetAddress, Server> foreign;
  private final Map<InetAddress, Map<Server, Long>> byPeer = new HashMap<>();

  /**
   * None is missing yet.
   *
   * @param lacks whether a service has no such server here
   * @param foreign whether only a peer's site is meant to have it
   */
  public MissingServers(
      BiPredicate<VirtualServer.Key, RealKey> lacks, BiPredicate<InetAddress, Server> foreign) {
    this.lacks = lacks;
    this.foreign = foreign;
  }

  /**
   * Notes the servers of a peer's connections, and has the connections entered. Those to foreign
   * servers are left out and count as taken, since nobody expects them to continue here.
   */
  public Entered enter(
      InetAddress peer,
      List<SharedConnection> connections,
      long nowNanos,
      Function<List<SharedConnection>, Entered> store) {
    // A link names a server by the same object again and again, which spares hashing its addresses.
    var isForeign = new IdentityHashMap<Server, Boolean>();
    Function<Server, Boolean> test = server -> foreign.test(peer, server);
    List<SharedConnection> ours = new ArrayList<>(connections.size());
    for (SharedConnection connection : connections) {
      if (!isForeign.computeIfAbsent(connection.server(), test)) {
        ours.add(connection);
      }
    }
    isForeign.values().removeIf(is -> is);
    note(peer, isForeign.keySet(), nowNanos);
    Entered result = store.apply(ours);
    return new Entered(
        result.taken() + connections.size() - ours.size(),
        result.unknown(),
        result.homeless(),
        result.clashed(),
        result.recycled());
  }

  /**
   * A server that both directors have removed is no difference, and only has its last connections.
   */
  private synchronized void note(InetAddress peer, Set<Server> servers, long nowNanos) {
    Map<Server, Long> lastUsed = lastUsed(peer);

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
    for (var peer : byPeer.entrySet()) {
      Map<Server, Long> lastUsed = peer.getValue();
      lastUsed
          .entrySet()
          .removeIf(e ->
              nowNanos - e.getValue() > REMEMBERED_NANOS
                  || foreign.test(peer.getKey(), e.getKey())
                  || !lacks.test(e.getKey().service(), e.getKey().real()));
      all.addAll(lastUsed.keySet());
    }
    return List.copyOf(all);
  }

  private Map<Server, Long> lastUsed(InetAddress peer) {
    return byPeer.computeIfAbsent(peer, _ -> new HashMap<>());
  }
}
