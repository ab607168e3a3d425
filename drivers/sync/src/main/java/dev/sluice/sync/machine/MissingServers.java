package dev.sluice.sync.machine;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.lvs.connection.SharedConnection.Server;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;

/** Servers that the peers' connections use and that are not configured here. For one thread. */
public final class MissingServers {
  /** Living connections are sent again within this time. */
  private static final long REMEMBERED_NANOS = 900_000_000_000L;

  /** Limit of servers to remember: one is enough for a warning. */
  private static final int MOST = 1_000;

  private final BiPredicate<VirtualServer.Key, RealKey> lacks;
  private final Map<Server, Long> lastUsed = new HashMap<>();

  /** None is missing yet; {@code lacks} says whether a service has no such server here. */
  public MissingServers(BiPredicate<VirtualServer.Key, RealKey> lacks) {
    this.lacks = lacks;
  }

  /**
   * Notes the servers of a peer's connections. One that both directors have removed is no
   * difference, and only has its last connections.
   */
  public void note(List<SharedConnection> connections, long nowNanos) {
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
        forget(s);
      } else if ((lastUsed.size() < MOST || lastUsed.containsKey(s))
          && lacks.test(s.service(), s.real())) {
        lastUsed.put(s, nowNanos);
      }
    }
  }

  /** A peer has removed this server, too. */
  public void forget(Server removed) {
    lastUsed.remove(new Server(removed.service(), removed.real(), removed.method()));
  }

  /** A peer sends all its connections again. */
  public void clear() {
    lastUsed.clear();
  }

  /** Those that are still missing, in no order. */
  public List<Server> list(long nowNanos) {
    lastUsed
        .entrySet()
        .removeIf(e ->
            nowNanos - e.getValue() > REMEMBERED_NANOS
                || !lacks.test(e.getKey().service(), e.getKey().real()));
    return List.copyOf(lastUsed.keySet());
  }
}
