package dev.sluice.plane.xdp.service;

import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.lvs.scheduler.SchedulerServerOrder;
import dev.sluice.lvs.scheduler.SchedulerServerOrder.Server;
import dev.sluice.plane.xdp.layout.ServiceRecords;
import dev.sluice.plane.xdp.options.IpvsCompatibility;
import dev.sluice.plane.xdp.service.PlaneService.Real;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Changes the real servers, the scheduler and the persistence of one service, without losing the
 * scheduler's position in its rotation.
 *
 * <p>The updater reads how far the BPF programs have advanced in the active schedule, and advances
 * the Java model of the scheduler to the same position. It then applies the changes to the model,
 * writes the resulting schedule, and switches the programs over to it. Connections that open
 * between the read and the switch are not reflected in the new schedule, so the order of picks can
 * differ from that of IPVS by these connections.
 *
 * <p>{@link ServiceMapWriter} calls the updater on the core thread.
 */
final class ServerSetUpdater {
  private final ServiceRecords serviceRecords;
  private final ScheduleWriter scheduleWriter;
  private final RealServerManager reals;
  private final IpvsCompatibility compatibility;

  ServerSetUpdater(
      ServiceRecords serviceRecords,
      ScheduleWriter scheduleWriter,
      RealServerManager reals,
      IpvsCompatibility compatibility) {
    this.serviceRecords = serviceRecords;
    this.scheduleWriter = scheduleWriter;
    this.reals = reals;
    this.compatibility = compatibility;
  }

  /** Returns whether {@link #change} would modify the service. */
  boolean differs(PlaneService service, ServiceTable.Service desired) {
    if (!service.scheduling.equals(desired.scheduling())
        || !service.persistence.equals(desired.persistence())
        || service.reals.size() != desired.reals().size()) {
      return true;
    }
    int position = 0;
    for (ServiceTable.Real r : desired.reals()) {
      Real real = service.reals.get(r.key());
      if (real == null || RealServerManager.differs(real, r)) {
        return true;
      }
      if (!compatibility.newestFirst()
          && !service.serverOrder.servers().get(position++).key().equals(r.key())) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the scheduler that the desired service names.
   *
   * @throws PlaneException if the data plane has no scheduler of that name
   */
  static SchedulerKind schedulerKind(ServiceTable.Service desired) {
    return SchedulerKind.named(desired.scheduler())
        .orElseThrow(
            () -> new PlaneException("this plane has no scheduler " + desired.scheduler()));
  }

  /**
   * Applies the desired scheduler, persistence and servers to an existing service.
   *
   * @param now the current time in jiffies
   * @throws PlaneException if a map is full; the previous schedule then stays active
   */
  void change(PlaneService service, ServiceTable.Service desired, int now) {
    SchedulerServerOrder<RealKey> initialOrder;
    SchedulerKind kind = schedulerKind(desired);
    if (service.scheduling.name().equals(desired.scheduler())) {
      initialOrder = scheduleWriter.currentOrder(service);
    } else {
      List<Server<RealKey>> servers = new ArrayList<>();
      for (Real r : service.reals.values()) {
        Server<RealKey> server = new Server<>(r.key, r.weight);
        if (compatibility.newestFirst()) {
          servers.addFirst(server);
        } else {
          servers.add(server);
        }
      }
      initialOrder = SchedulerServerOrder.of(kind, servers);
      service.kind = kind;
      serviceRecords.startNewEpoch(service.index, now);
    }
    service.scheduling = desired.scheduling();
    update(service, desired, initialOrder, now);
  }

  /**
   * Adds the desired servers to a service that has none, because it is new or was removed before.
   */
  void initialize(PlaneService service, ServiceTable.Service desired, int now) {
    serviceRecords.startNewEpoch(service.index, now);
    update(service, desired, service.serverOrder, now);
  }

  /**
   * Applies the removals and the changes of existing servers, then the additions in the order of
   * the configuration, and writes the new schedule. If a server or the schedule does not fit, the
   * additions and removals are undone.
   */
  private void update(
      PlaneService service,
      ServiceTable.Service desired,
      SchedulerServerOrder<RealKey> initialOrder,
      int now) {
    SchedulerServerOrder<RealKey> order = initialOrder;
    Map<RealKey, ServiceTable.Real> desiredByKey = new HashMap<>();
    if (!service.reals.isEmpty()) {
      desired.reals().forEach(r -> desiredByKey.put(r.key(), r));
    }
    List<Real> removed = new ArrayList<>();
    List<Real> added = new ArrayList<>();
    for (Real real : List.copyOf(service.reals.values())) {
      ServiceTable.Real desiredReal = desiredByKey.get(real.key);
      if (desiredReal == null) {
        order = order.remove(real.key);
        service.reals.remove(real.key);
        removed.add(real);
        continue;
      }
      // As with ipvsadm -e, any edit of a server restarts wrr at the head of its list.
      if (RealServerManager.differs(real, desiredReal)) {
        order = order.withWeight(real.key, desiredReal.weight());
      }
      reals.update(service, real, desiredReal);
    }
    try {
      int position = 0;
      for (ServiceTable.Real desiredReal : desired.reals()) {
        if (!service.reals.containsKey(desiredReal.key())) {
          order =
              order.add(
                  desiredReal.key(),
                  desiredReal.weight(),
                  compatibility.newestFirst() ? 0 : position);
          Real real = reals.addOrRestore(service, desiredReal);
          service.reals.put(desiredReal.key(), real);
          added.add(real);
        }
        position++;
      }
      service.invalidateSnapshot();
      service.persistence = desired.persistence();
      serviceRecords.writePersistence(service.index, service.persistence);
      scheduleWriter.write(service, inConfiguredOrder(service, order, desired));
    } catch (PlaneException e) {
      for (Real real : added) {
        service.reals.remove(real.key);
        reals.moveToTrash(service, real, now);
      }
      removed.forEach(real -> service.reals.put(real.key, real));
      throw e;
    }
    // Mark the servers as removed only at this point, because the previous schedule still referred
    // to them.
    for (Real real : removed) {
      reals.moveToTrash(service, real, now);
    }
  }

  /**
   * Returns the given order if it matches the configuration, or if IPVS's newest-first order is
   * selected. Otherwise returns the servers in the configured order, which restarts the scheduler.
   */
  private SchedulerServerOrder<RealKey> inConfiguredOrder(
      PlaneService service, SchedulerServerOrder<RealKey> order, ServiceTable.Service desired) {
    if (compatibility.newestFirst() || isInOrder(order.servers(), desired.reals())) {
      return order;
    }
    return SchedulerServerOrder.of(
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
