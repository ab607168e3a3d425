package dev.sluice.plane.xdp.service;

import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.lvs.scheduler.ServerOrder;
import dev.sluice.lvs.scheduler.ServerOrder.Server;
import dev.sluice.plane.xdp.layout.ServiceRecords;
import dev.sluice.plane.xdp.options.Compatibility;
import dev.sluice.plane.xdp.service.Service.Real;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Changes a service's servers or scheduler without losing the position: reads how far the running
 * ring has come, brings the pure scheduler there, changes it, writes its sequence into the other
 * ring, and switches. Connections opened between reading and switching are missing in the new
 * sequence; by that much the order of picks differs from IPVS's.
 */
final class ServerChange {
  private final ServiceRecords lines;
  private final ScheduleRings rings;
  private final RealServers reals;
  private final Compatibility like;

  ServerChange(ServiceRecords lines, ScheduleRings rings, RealServers reals, Compatibility like) {
    this.lines = lines;
    this.rings = rings;
    this.reals = reals;
    this.like = like;
  }

  /** Whether {@link #change} has something to do. */
  boolean differs(Service service, ServiceTable.Service desired) {
    if (!service.scheduling.equals(desired.scheduling())
        || !service.persistence.equals(desired.persistence())
        || service.reals.size() != desired.reals().size()) {
      return true;
    }
    int place = 0;
    for (ServiceTable.Real r : desired.reals()) {
      Real real = service.reals.get(r.key());
      if (real == null || RealServers.differs(real, r)) {
        return true;
      }
      if (!like.newestFirst() && !service.roster.servers().get(place++).key().equals(r.key())) {
        return true;
      }
    }
    return false;
  }

  /**
   * The scheduler that it names.
   *
   * @throws PlaneException when there is none of this name
   */
  static SchedulerKind kind(ServiceTable.Service desired) {
    return SchedulerKind.named(desired.scheduler())
        .orElseThrow(
            () -> new PlaneException("this plane has no scheduler " + desired.scheduler()));
  }

  /**
   * Makes the scheduler, the persistence and the servers of a service in use what is desired.
   *
   * @param now jiffies
   * @throws PlaneException when there is no room; the programs choose as before
   */
  void change(Service service, ServiceTable.Service desired, int now) {
    ServerOrder<RealKey> from;
    SchedulerKind kind = kind(desired);
    if (service.scheduling.name().equals(desired.scheduler())) {
      from = rings.now(service);
    } else {
      List<Server<RealKey>> servers = new ArrayList<>();
      for (Real r : service.reals.values()) {
        Server<RealKey> server = new Server<>(r.key, r.weight);
        if (like.newestFirst()) {
          servers.addFirst(server);
        } else {
          servers.add(server);
        }
      }
      from = ServerOrder.of(kind, servers);
      service.kind = kind;
      lines.newEpoch(service.number, now);
    }
    service.scheduling = desired.scheduling();
    update(service, desired, from, now);
  }

  /** Fills a service that has no servers yet, or none any more. */
  void fill(Service service, ServiceTable.Service desired, int now) {
    lines.newEpoch(service.number, now);
    update(service, desired, service.roster, now);
  }

  /** Removals, then weights, then additions in the order of the configuration. */
  private void update(
      Service service, ServiceTable.Service desired, ServerOrder<RealKey> from, int now) {
    ServerOrder<RealKey> roster = from;
    Map<RealKey, ServiceTable.Real> wanted = new HashMap<>();
    if (!service.reals.isEmpty()) {
      desired.reals().forEach(r -> wanted.put(r.key(), r));
    }
    List<Real> leaving = new ArrayList<>();
    List<Real> coming = new ArrayList<>();
    for (Real real : List.copyOf(service.reals.values())) {
      ServiceTable.Real want = wanted.get(real.key);
      if (want == null) {
        roster = roster.remove(real.key);
        service.reals.remove(real.key);
        leaving.add(real);
        continue;
      }
      // As ipvsadm -e, whatever it edits: wrr begins at the head again.
      if (RealServers.differs(real, want)) {
        roster = roster.edit(real.key, want.weight());
      }
      reals.edit(service, real, want);
    }
    int place = 0;
    for (ServiceTable.Real want : desired.reals()) {
      if (!service.reals.containsKey(want.key())) {
        roster = roster.add(want.key(), want.weight(), like.newestFirst() ? 0 : place);
        Real real = reals.enter(service, want);
        service.reals.put(want.key(), real);
        coming.add(real);
      }
      place++;
    }
    service.serversChanged();
    service.persistence = desired.persistence();
    lines.persistence(service.number, service.persistence);
    try {
      rings.write(service, inOrder(service, roster, desired));
    } catch (PlaneException e) {
      for (Real real : coming) {
        service.reals.remove(real.key);
        reals.leave(service, real, now);
      }
      leaving.forEach(real -> service.reals.put(real.key, real));
      throw e;
    }
    // Only now, as the ring before still named them.
    for (Real real : leaving) {
      reals.leave(service, real, now);
    }
  }

  /** The configuration's order if servers changed places in it; the scheduler starts again. */
  private ServerOrder<RealKey> inOrder(
      Service service, ServerOrder<RealKey> roster, ServiceTable.Service desired) {
    if (like.newestFirst() || isInOrder(roster.servers(), desired.reals())) {
      return roster;
    }
    return ServerOrder.of(
        service.kind,
        desired.reals().stream().map(r -> new Server<>(r.key(), r.weight())).toList());
  }

  private static boolean isInOrder(List<Server<RealKey>> servers, List<ServiceTable.Real> reals) {
    if (servers.size() != reals.size()) {
      return false;
    }
    for (int i = 0; i < servers.size(); i++) {
      Server<RealKey> server = servers.get(i);
      ServiceTable.Real real = reals.get(i);
      if (server.weight() != real.weight() || !server.key().equals(real.key())) {
        return false;
      }
    }
    return true;
  }
}
