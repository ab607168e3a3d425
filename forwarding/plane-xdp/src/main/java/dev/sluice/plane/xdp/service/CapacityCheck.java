package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane.LeftOut;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.lvs.scheduler.SlotTable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks which part of a desired service table fits into the plane's tables, whose sizes are fixed.
 * Existing services keep their place, removals always succeed, and additions wait while a table is
 * full: one server too many must not keep the others from being updated.
 */
final class CapacityCheck {
  static final String SCHEDULES =
      "the scheduler tables are full: an mh or maglev service uses 4,093 slots, any"
          + " other at least one per server";

  private static final String AGAIN =
      "; removed entries are freed two minutes after their last connection";

  private static final String FULL_NAT =
      "this plane has no room for the ports of lb_kind FNAT, and the log says why it could not be enlarged; restart the daemon to create a larger one";

  static final String IPV6 =
      "this plane has no room for IPv6 clients, and the log says why it could not be enlarged; restart the daemon to create a larger one";

  private final RealServerRecords lines;
  private final ScheduleMemory pool;
  private final List<LeftOut> leftOut = new ArrayList<>();
  private final boolean fullNat;
  private boolean outgrown;

  /** Whether a full table is the cause of something in {@link #leftOut}. */
  private boolean lacksRoom;

  /** Checks against these tables; fullNat: whether they have room for it. */
  CapacityCheck(RealServerRecords lines, ScheduleMemory pool, boolean fullNat) {
    this.fullNat = fullNat;
    this.lines = lines;
    this.pool = pool;
  }

  /** Everything that was left out since the last call. */
  List<LeftOut> leftOut() {
    List<LeftOut> all = List.copyOf(leftOut);
    outgrown = lacksRoom;
    lacksRoom = false;
    leftOut.clear();
    return all;
  }

  /** Whether some of that would fit into a plane with larger tables. */
  boolean outgrown() {
    return outgrown;
  }

  /** Adds a service that is not in force as desired. */
  void leaveOut(VirtualServer.Key service, String reason) {
    leftOut.add(new LeftOut(service, List.of(), reason));
  }

  /** Adds a service whose change has failed. */
  void leaveOut(VirtualServer.Key service, PlaneException failure) {
    lacksRoom |= failure.isTableFull();
    leaveOut(service, String.valueOf(failure.getMessage()));
  }

  /** Adds a service that would fit into a plane with larger tables. */
  void noRoomFor(VirtualServer.Key service, String reason) {
    lacksRoom = true;
    leaveOut(service, reason);
  }

  /** Leaves out a service, as the plane has its maximum. */
  void noNumberFor(VirtualServer.Key service, int most) {
    noRoomFor(service, "a plane holds %,d services".formatted(most) + AGAIN);
  }

  /**
   * The service as far as it fits: without new servers that do not, and with its present scheduler
   * if there is no room for another one.
   *
   * @param known null: it is new
   */
  ServiceTable.Service fitting(@Nullable Service known, ServiceTable.Service desired) {
    if (!fullNat) {
      List<RealKey> without =
          desired.reals().stream()
              .filter(r -> r.method() == ForwardingMethod.FULLNAT)
              .map(ServiceTable.Real::key)
              .toList();
      if (!without.isEmpty()) {
        return withoutSurplus(desired, without, FULL_NAT);
      }
    }
    if (known == null && desired.reals().size() <= lines.free() && pool.hasRoom(least(desired))) {
      return desired;
    }
    List<RealKey> newcomers = new ArrayList<>();
    for (ServiceTable.Real r : desired.reals()) {
      if (known == null || !known.reals.containsKey(r.key())) {
        newcomers.add(r.key());
      }
    }
    boolean rescheduled =
        known != null
            && !known.scheduling.name().isEmpty() // taken over: nobody knows what it was
            && !known.scheduling.name().equals(desired.scheduler());
    if (newcomers.isEmpty() && !rescheduled) {
      return desired;
    }
    int places = least(desired);
    int has = known == null ? 0 : known.extents[known.activeRing].length();
    if (places > has && !pool.hasRoom(places)) {
      ServiceTable.Service kept = desired;
      if (known != null && rescheduled) {
        noRoomFor(desired.key(), SCHEDULES);
        kept = with(desired, known.scheduling, desired.reals());
      }
      return withoutSurplus(kept, newcomers, SCHEDULES);
    }
    int free = lines.free();
    List<RealKey> surplus = new ArrayList<>();
    for (RealKey key : newcomers) {
      boolean remembered = known != null && known.trash.containsKey(key);
      if (!remembered && free-- <= 0) {
        surplus.add(key);
      }
    }
    return surplus.isEmpty()
        ? desired
        : withoutSurplus(
            desired,
            surplus,
            "this plane holds %,d real servers".formatted(lines.limit() - 1) + AGAIN);
  }

  private ServiceTable.Service withoutSurplus(
      ServiceTable.Service service, List<RealKey> surplus, String reason) {
    lacksRoom |= !surplus.isEmpty();
    return without(service, surplus, reason);
  }

  /** Leaves out these servers, and returns the service with its others. */
  ServiceTable.Service without(ServiceTable.Service service, List<RealKey> surplus, String reason) {
    if (surplus.isEmpty()) {
      return service;
    }
    leftOut.add(new LeftOut(service.key(), surplus, reason));
    Set<RealKey> out = new HashSet<>(surplus);
    return with(
        service,
        service.scheduling(),
        service.reals().stream().filter(r -> !out.contains(r.key())).toList());
  }

  private static ServiceTable.Service with(
      ServiceTable.Service service,
      ServiceTable.Scheduling scheduling,
      List<ServiceTable.Real> reals) {
    return new ServiceTable.Service(
        service.key(), scheduling, service.persistence(), service.features(), reals);
  }

  /** Places in the pool without which its scheduler cannot work. */
  private static int least(ServiceTable.Service service) {
    int servers = service.reals().size();
    return switch (SchedulerKind.named(service.scheduler()).orElse(SchedulerKind.LC)) {
      case RR, WRR, LC, WLC, SED, NQ, FO, OVF, LBLC, LBLCR, TWOS -> servers;
      case SH, DH -> servers == 0 ? 0 : SlotTable.SMALL;
      case MH, MAGLEV -> servers == 0 ? 0 : SlotTable.MAGLEV;
    };
  }
}
