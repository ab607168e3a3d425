package dev.sluice.director.drain;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.CompactDrains;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.DrainedServerUsage.ServerId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The servers under a compact drain that are not yet known to be empty. There may be hundreds of
 * thousands, which is too many to poll and to report to the peers for as long as they are drained.
 * {@link ServerDrainTracker} therefore watches one batch at a time, and a server leaves the queue
 * when it is empty and no director gives it clients.
 */
final class CompactDrainQueue {
  /** The number of servers that are watched at a time. */
  private static final int BATCH_SIZE = 10_000;

  private final SequencedSet<ServerId> pending = new LinkedHashSet<>();
  private Map<VirtualServer.Key, VirtualServer> services = Map.of();
  private CompactDrains drains = CompactDrains.NONE;

  /**
   * Queues the servers that have just been drained, ahead of the earlier ones. A last resort never
   * leaves the queue, so it goes to the end, where it holds up no other server.
   */
  void update(Map<VirtualServer.Key, VirtualServer> next, CompactDrains nextDrains) {
    Set<ServerId> stillPending = new HashSet<>();
    List<ServerId> fresh = new ArrayList<>();
    List<ServerId> lastResorts = new ArrayList<>();
    for (VirtualServer service : nextDrains.isEmpty() ? List.<VirtualServer>of() : next.values()) {
      VirtualServer old = services.get(service.key());
      for (int i = 0; i < service.realServers().size(); i++) {
        RealServer server = service.realServers().get(i);
        if (server.admin() != null && nextDrains.find(service.key(), server) != null) {
          var id = new ServerId(service.key(), new RealKey(server.address(), server.port()));
          if (server.lastResort()) {
            lastResorts.add(id);
          } else if (pending.contains(id)) {
            stillPending.add(id);
          } else if (old == null || !wasDrained(old, i, server)) {
            fresh.add(id);
          }
        }
      }
    }
    pending.retainAll(stillPending);
    fresh.reversed().forEach(pending::addFirst);
    pending.addAll(lastResorts);
    services = nextDrains.isEmpty() ? Map.of() : next;
    drains = nextDrains;
  }

  /** A server that has moved in its list is counted again, which does no harm. */
  private boolean wasDrained(VirtualServer old, int index, RealServer server) {
    RealServer before = index < old.realServers().size() ? old.realServers().get(index) : null;
    return before != null
        && before.address().equals(server.address())
        && before.port() == server.port()
        && drains.find(old.key(), before) != null;
  }

  /** Returns the servers to watch now. */
  Set<ServerId> batch() {
    Set<ServerId> batch = new LinkedHashSet<>();
    pending.stream().limit(BATCH_SIZE).forEach(batch::add);
    return batch;
  }

  boolean contains(ServerId id) {
    return pending.contains(id);
  }

  /** Returns the progress of a server that has left the queue, or whose turn has not come. */
  ServerDrainProgress unwatched(ServerId id, @Nullable RealServer config) {
    var server = new ServerDrainProgress(id);
    server.config = config;
    if (!contains(id)) {
      server.count = new ClusterConnectionCount(true, 0, 0, null);
    }
    return server;
  }

  /** Removes the finished servers of a batch, and returns whether there were any. */
  boolean removeFinished(Set<ServerId> batch, Predicate<ServerId> finished) {
    int before = pending.size();
    batch.stream().filter(finished).forEach(pending::remove);
    return pending.size() < before;
  }

  /** Returns a server of a pool, without building an index of all its servers. */
  static @Nullable RealServer configuredServer(@Nullable ServicePool pool, ServerId id) {
    for (RealServer server : pool == null ? List.<RealServer>of() : pool.config().realServers()) {
      if (server.port() == id.server().port() && server.address().equals(id.server().address())) {
        return server;
      }
    }
    return null;
  }
}
