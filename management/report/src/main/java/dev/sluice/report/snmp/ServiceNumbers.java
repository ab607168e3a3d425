package dev.sluice.report.snmp;

import dev.sluice.api.ipvs.IpvsTable.Statistics;
import dev.sluice.check.CheckId;
import dev.sluice.check.CheckSnapshot;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.report.source.IpvsSource;
import dev.sluice.report.source.ServiceFacts;
import dev.sluice.snmp.subject.Subject.Server;
import dev.sluice.snmp.subject.Subject.ServiceState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/**
 * What the core thread read of a virtual server; the rest is made by the thread that asked.
 *
 * @param traffic of all its services
 * @param servers what its servers were sent, of all its services
 */
record ServiceNumbers(ServicePool pool, Statistics traffic, Map<RealKey, Numbers> servers) {
  private static final Numbers NOTHING = new Numbers(0, 0, Statistics.ZERO);

  /** A server's connections and counters. */
  record Numbers(long active, long inactive, Statistics traffic) {
    Numbers and(Numbers other) {
      return new Numbers(
          active + other.active, inactive + other.inactive, sum(traffic, other.traffic));
    }
  }

  /** Reads some services at once; those that do not run are left out. */
  static List<ServiceNumbers> read(
      ServiceFacts services, IpvsSource ipvs, List<VirtualServer.Key> which) {
    var keys = new HashSet<VirtualServer.Key>();
    which.forEach(pool -> keys.addAll(services.view().members(pool)));
    var counters = new HashMap<VirtualServer.Key, Plane.ServiceCounters>();
    Plane plane = services.plane();
    if (plane != null) {
      plane.counters(keys).forEach(c -> counters.put(c.key(), c));
    }
    var all = new ArrayList<ServiceNumbers>();
    for (VirtualServer.Key key : which) {
      ServicePool pool = services.view().pool(key);
      if (pool != null) {
        all.add(read(services, ipvs, pool, counters));
      }
    }
    return all;
  }

  private static ServiceNumbers read(
      ServiceFacts services,
      IpvsSource ipvs,
      ServicePool pool,
      Map<VirtualServer.Key, Plane.ServiceCounters> counters) {
    Statistics traffic = Statistics.ZERO;
    var servers = new HashMap<RealKey, Numbers>();
    for (VirtualServer.Key member : services.view().members(pool.key())) {
      Plane.ServiceCounters counted = counters.get(member);
      if (counted == null) {
        continue;
      }
      traffic = sum(traffic, ipvs.statistics(member, counted.counters()));
      var places = new HashMap<RealKey, RealKey>();
      pool.servers().forEach(s -> places.put(services.view().place(pool.key(), member, s), s));
      for (Plane.RealCounters real : counted.reals()) {
        servers.merge(
            places.getOrDefault(real.key(), real.key()),
            new Numbers(
                real.active(),
                real.inactive(),
                ipvs.statistics(member, real.key(), real.counters())),
            Numbers::and);
      }
    }
    return new ServiceNumbers(pool, traffic, servers);
  }

  /** Counts by service and server as counts by virtual server: a group's are summed up. */
  static Map<VirtualServer.Key, Map<RealKey, Long>> byPool(
      ServiceFacts services, Map<VirtualServer.Key, Map<RealKey, Long>> counts) {
    var all = new HashMap<VirtualServer.Key, Map<RealKey, Long>>();
    for (ServicePool pool : services.view().all()) {
      for (VirtualServer.Key member : services.view().members(pool.key())) {
        Map<RealKey, Long> counted = counts.get(member);
        if (counted != null) {
          Map<RealKey, Long> sums = all.computeIfAbsent(pool.key(), _ -> new HashMap<>());
          for (RealKey server : pool.servers()) {
            RealKey place = services.view().place(pool.key(), member, server);
            sums.merge(server, counted.getOrDefault(place, 0L), Long::sum);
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

  /** With its checks. */
  ServiceState state(ServiceFacts services) {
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
    Numbers numbers = servers.getOrDefault(key, NOTHING);
    return new Server(
        numbers.active, numbers.inactive, numbers.traffic, failed.getOrDefault(key, 0));
  }
}
