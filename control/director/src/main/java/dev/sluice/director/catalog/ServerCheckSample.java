package dev.sluice.director.catalog;

import dev.sluice.check.CheckId;
import dev.sluice.check.ProbeReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.pool.ServiceState;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects one extra attempt of the health checks of some servers of a pool. */
public final class ServerCheckSample {
  private final ServicePool pool;
  private final Map<RealKey, ServerProbeProgress> servers = new LinkedHashMap<>();

  /** Leaves out the servers that have no check which could make such an attempt. */
  public ServerCheckSample(ServicePool pool, List<Real> chosen) {
    this.pool = pool;
    List<RealKey> all = pool.servers();
    for (Real server : chosen) {
      int index = all.indexOf(server.key());
      if (index >= 0) {
        var checkers = pool.config().realServers().get(index).checkers();
        servers.put(server.key(), new ServerProbeProgress(server.key(), checkers));
      }
    }
    servers.values().removeIf(ServerProbeProgress::hasPassed);
  }

  public VirtualServer.Key pool() {
    return pool.key();
  }

  /** Returns the checks to run. */
  public List<CheckId> checks() {
    return servers.values().stream().flatMap(s -> s.pendingChecks(pool.key()).stream()).toList();
  }

  public void on(ProbeReport report) {
    ServerProbeProgress server =
        servers.get(new RealKey(report.id().address(), report.id().port()));
    if (server != null && report.id().service().equals(pool.key())) {
      server.on(report);
    }
  }

  /** Returns the addresses of the servers that have passed. */
  public List<InetAddress> passed() {
    return servers.entrySet().stream()
        .filter(server -> server.getValue().hasPassed())
        .map(server -> server.getKey().address())
        .toList();
  }

  /** One server that passes is enough. Where all servers are down, that is the last word. */
  public Outcome outcome() {
    if (servers.values().stream().anyMatch(ServerProbeProgress::hasPassed)) {
      return Outcome.PASSED;
    }
    return !servers.isEmpty()
            && (pool.state() == ServiceState.DOWN
                || servers.values().stream().allMatch(ServerProbeProgress::isFailing))
        ? Outcome.FAILED
        : Outcome.UNKNOWN;
  }
}
