package dev.sluice.daemon.discovery;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.discovery.ServerHealth;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reports the health of a running service's servers to server discovery. DNS SRV records group
 * servers by priority, and discovery needs their health to decide when to switch to a fallback
 * priority and back. The health comes from the service's pool, which holds the results of the
 * health checks, and the active connections come from the data plane.
 *
 * <p>Each of the two is read only when first needed, and is then cached, so an instance serves one
 * evaluation only. {@link ServerDiscoveryService} uses it on the core thread.
 */
public final class DiscoveredServerHealthView implements ServerHealth {
  private final VirtualServer planned;
  private final ServicePool pool;
  private final @Nullable DataPlane plane;
  private @Nullable Map<RealKey, Status> statuses;
  private @Nullable Set<RealKey> busyServers;

  private DiscoveredServerHealthView(
      VirtualServer planned, ServicePool pool, @Nullable DataPlane plane) {
    this.planned = planned;
    this.pool = pool;
    this.plane = plane;
  }

  /**
   * Returns the current health of a service's servers. Must be called on the core thread.
   *
   * @param planned the service without its runtime overrides, which are an operator's changes by
   *     command, such as an added or a removed server
   */
  public static ServerHealth of(
      DirectorView view, @Nullable DataPlane plane, VirtualServer planned) {
    ServicePool pool = view.pool(planned.key());
    return pool == null ? UNKNOWN : new DiscoveredServerHealthView(planned, pool, plane);
  }

  @Override
  public Status status(InetSocketAddress server) {
    if (statuses == null) {
      statuses = new HashMap<>();
      // A planned server that is missing from the pool was removed by an operator.
      for (RealServer real : planned.realServers()) {
        statuses.put(new RealKey(real.address(), real.port()), Status.UNUSABLE);
      }
      List<PoolStatus.Real> reals = pool.status().reals();
      for (int i = 0; i < reals.size(); i++) {
        statuses.put(reals.get(i).key(), status(reals.get(i), pool.config().realServers().get(i)));
      }
    }
    return statuses.getOrDefault(key(server), Status.UNDECIDED);
  }

  private static Status status(PoolStatus.Real real, RealServer config) {
    return switch (real.state()) {
      case UP -> Status.USABLE;
      case UNCHECKED -> config.healthChecks().isEmpty() ? Status.USABLE : Status.UNDECIDED;
      case GOING_DOWN -> Status.UNDECIDED;
      case DOWN, GOING_UP, DRAINING, MAINTENANCE -> Status.UNUSABLE;
    };
  }

  @Override
  public boolean isBusy(InetSocketAddress server) {
    if (busyServers == null) {
      busyServers = new HashSet<>();
      if (plane != null) {
        plane.counters(Set.of(pool.key())).stream()
            .flatMap(service -> service.reals().stream())
            .filter(real -> real.active() > 0)
            .map(DataPlane.RealCounters::key)
            .forEach(busyServers::add);
      }
    }
    return busyServers.contains(key(server));
  }

  @Override
  public int addedServers() {
    return Math.max(0, pool.config().realServers().size() - planned.realServers().size());
  }

  private static RealKey key(InetSocketAddress server) {
    return new RealKey(server.getAddress(), server.getPort());
  }
}
