package dev.sluice.sync.codec;

import dev.sluice.lvs.connection.SyncedConnection.Server;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The IDs of the servers that have been defined on one sync link, so that a connection entry can
 * refer to its server by a small number. IDs are assigned consecutively from 0. Each {@link
 * FrameWriter} owns one table, and uses it on the link's thread.
 */
final class ServerIdTable {
  private static final int CACHE_SLOTS = 1 << 10;

  private final Map<Server, Integer> ids = new HashMap<>();

  /**
   * A direct-mapped cache by object identity. A connection store returns the same object for a
   * server again and again, so most lookups need no comparison of addresses.
   */
  private final @Nullable Server[] cachedServers = new @Nullable Server[CACHE_SLOTS];

  private final int[] cachedIds = new int[CACHE_SLOTS];

  /** Returns the ID of a server, or -1 if it has none yet. */
  @SuppressWarnings("ReferenceEquality")
  int idOf(Server server) {
    int slot = System.identityHashCode(server) & CACHE_SLOTS - 1;
    if (cachedServers[slot] == server) {
      return cachedIds[slot];
    }
    Integer id = ids.get(server);
    if (id == null) {
      return -1;
    }
    cachedServers[slot] = server;
    cachedIds[slot] = id;
    return id;
  }

  boolean isFull() {
    return ids.size() == FrameFormat.MAX_SERVERS;
  }

  /** Assigns the next ID to a server, and returns that ID. */
  int add(Server server) {
    int id = ids.size();
    ids.put(server, id);
    return id;
  }

  void clear() {
    ids.clear();
    Arrays.fill(cachedServers, null);
  }
}
