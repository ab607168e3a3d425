package dev.sluice.report.snmp;

import dev.sluice.api.ipvs.IpvsTable.Statistics;
import dev.sluice.check.CheckId;
import dev.sluice.check.CheckSnapshot;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.report.source.IpvsStatisticsSource;
import dev.sluice.report.source.ServiceStateSources;
import dev.sluice.snmp.subject.SnmpDataSource.Server;
import dev.sluice.snmp.subject.SnmpDataSource.ServiceState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/**
 * The traffic counters of one virtual server, for the SNMP tables. {@link DaemonSnmpDataSource}
 * reads them on the core thread, and then calls {@link #state} on the SNMP thread to do the
 * remaining work. For a virtual server group, the counters of all member services are summed.
 *
 * @param traffic the counters of the virtual server as a whole
 * @param servers the connections and counters of each real server
 */
record SnmpServiceCounters(
    ServicePool pool, Statistics traffic, Map<RealKey, ServerStats> servers) {
  private static final ServerStats NOTHING = new ServerStats(0, 0, Statistics.ZERO);

  /** A server's connections and counters. */
  record ServerStats(long active, long inactive, Statistics traffic) {
    ServerStats and(ServerStats other) {
      return new ServerStats(
          active + other.active, inactive + other.inactive, sum(traffic, other.traffic));
    }
  }

  /**
   * Reads the counters of several virtual servers at once. Those that are not running are left out.
   */
  static List<SnmpServiceCounters> read(
      ServiceStateSources services, IpvsStatisticsSource ipvs, List<VirtualServer.Key> which) {
    var keys = new HashSet<VirtualServer.Key>();
    which.forEach(pool -> keys.addAll(services.view().members(pool)));
    var counters = new HashMap<VirtualServer.Key, DataPlane.ServiceCounters>();
    DataPlane plane = services.plane();
    if (plane != null) {
      plane.counters(keys).forEach(c -> counters.put(c.key(), c));
    }
    var all = new ArrayList<SnmpServiceCounters>();
    for (VirtualServer.Key key : which) {
      ServicePool pool = services.view().pool(key);
      if (pool != null) {
        all.add(read(services, ipvs, pool, counters));
      }
    }
    return all;
  }

  private static SnmpServiceCounters read(
      ServiceStateSources services,
      IpvsStatisticsSource ipvs,
      ServicePool pool,
      Map<VirtualServer.Key, DataPlane.ServiceCounters> counters) {
    Statistics traffic = Statistics.ZERO;
    var servers = new HashMap<RealKey, ServerStats>();
    for (VirtualServer.Key member : services.view().members(pool.key())) {
      DataPlane.ServiceCounters counted = counters.get(member);
      if (counted == null) {
        continue;
      }
      traffic = sum(traffic, ipvs.statistics(member, counted.counters()));
      var serverByEndpoint = new HashMap<RealKey, RealKey>();
      pool.servers()
          .forEach(
              s -> serverByEndpoint.put(services.view().serverForMember(pool.key(), member, s), s));
      for (DataPlane.RealCounters real : counted.reals()) {
        servers.merge(
            serverByEndpoint.getOrDefault(real.key(), real.key()),
            new ServerStats(
                real.active(),
                real.inactive(),
                ipvs.statistics(member, real.key(), real.counters())),
            ServerStats::and);
      }
    }
    return new SnmpServiceCounters(pool, traffic, servers);
  }

  /**
   * Regroups counts by service and server into counts by virtual server. The members of a virtual
   * server group are summed.
   */
  static Map<VirtualServer.Key, Map<RealKey, Long>> byPool(
      ServiceStateSources services, Map<VirtualServer.Key, Map<RealKey, Long>> counts) {
    var all = new HashMap<VirtualServer.Key, Map<RealKey, Long>>();
    for (ServicePool pool : services.view().pools()) {
      for (VirtualServer.Key member : services.view().members(pool.key())) {
        Map<RealKey, Long> counted = counts.get(member);
        if (counted != null) {
          Map<RealKey, Long> sums = all.computeIfAbsent(pool.key(), _ -> new HashMap<>());
          for (RealKey server : pool.servers()) {
            RealKey endpoint = services.view().serverForMember(pool.key(), member, server);
            sums.merge(server, counted.getOrDefault(endpoint, 0L), Long::sum);
          }
        }
      }
    }
    return all;
  }

  private static Statistics sum(Statistics a, Statistics b) {
    return new Statistics(
        a.connections() + b.connections(),
        a.inPackets() + b.inPackets(),
        a.outPackets() + b.outPackets(),
        a.inBytes() + b.inBytes(),
        a.outBytes() + b.outBytes(),
        a.connectionsPerSecond() + b.connectionsPerSecond(),
        a.inPacketsPerSecond() + b.inPacketsPerSecond(),
        a.outPacketsPerSecond() + b.outPacketsPerSecond(),
        a.inBytesPerSecond() + b.inBytesPerSecond(),
        a.outBytesPerSecond() + b.outBytesPerSecond());
  }

  /**
   * Returns the state for SNMP: these counters, the pool's status and the number of failing checks
   * of each server.
   */
  ServiceState state(ServiceStateSources services) {
    PoolStatus status = pool.status();
    var failed = new HashMap<RealKey, Integer>();
    for (CheckSnapshot check : services.checks(pool.key())) {
      if (!check.last().up()) {
        CheckId id = check.id();
        failed.merge(new RealKey(id.address(), id.port()), 1, Integer::sum);
      }
    }
    return new ServiceState(
        status,
        traffic,
        status.sorry() == null ? null : server(status.sorry(), failed),
        status.reals().stream().map(real -> server(real.key(), failed)).toList());
  }

  private Server server(RealKey key, Map<RealKey, Integer> failed) {
    ServerStats numbers = servers.getOrDefault(key, NOTHING);
    return new Server(
        numbers.active, numbers.inactive, numbers.traffic, failed.getOrDefault(key, 0));
  }
}
