package dev.sluice.daemon.reload;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.Connection;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The clients of each service according to the connection table, which has the open connections and
 * those that have ended recently. The table is read at the first query, because most changes need
 * none. An instance serves one preview, and is not thread-safe.
 */
public final class RecentClients {
  private static final System.Logger LOG = System.getLogger(RecentClients.class.getName());

  /** The table is in the order of its hashes, so the part that is read in time is a fair sample. */
  private static final Duration MAX_READ_TIME = Duration.ofMillis(500);

  private static final int MAX_ADDRESSES = 1000;

  private final Iterable<Connection> table;
  private @Nullable Map<VirtualServer.Key, OfService> services;

  /** The entries of one service. */
  static final class OfService {
    /** The number of connections from each of the first {@link #MAX_ADDRESSES} addresses. */
    final Map<InetAddress, Integer> byAddress = new HashMap<>();

    final Set<InetAddress> servers = new HashSet<>();
    long connections;
    long open;

    private void add(Connection entry) {
      connections++;
      open += entry.state().equals("ESTABLISHED") ? 1 : 0;
      servers.add(entry.real().address());
      if (byAddress.size() < MAX_ADDRESSES || byAddress.containsKey(entry.client())) {
        byAddress.merge(entry.client(), 1, Integer::sum);
      }
    }
  }

  /** Creates a view of a connection table, which is iterated at most once. */
  public RecentClients(Iterable<Connection> table) {
    this.table = table;
  }

  OfService of(VirtualServer.Key service) {
    if (services == null) {
      services = read();
    }
    return services.getOrDefault(service, new OfService());
  }

  private Map<VirtualServer.Key, OfService> read() {
    Map<VirtualServer.Key, OfService> found = new HashMap<>();
    long deadline = System.nanoTime() + MAX_READ_TIME.toNanos();
    try {
      for (Connection entry : table) {
        if (wasServed(entry)) {
          found.computeIfAbsent(entry.service(), _ -> new OfService()).add(entry);
        }
        if (System.nanoTime() - deadline > 0) {
          break;
        }
      }
    } catch (RuntimeException e) {
      // A broken data plane must not prevent the change that repairs it.
      LOG.log(System.Logger.Level.WARNING, "cannot read the connection table: {0}", e.getMessage());
    }
    return found;
  }

  /** Returns false for persistence templates, and for what SYN floods and port scans leave. */
  private static boolean wasServed(Connection entry) {
    return entry.clientPort() != 0
        && !entry.state().startsWith("SYN")
        && !entry.state().equals("CLOSE")
        && !entry.state().equals("NONE");
  }
}
