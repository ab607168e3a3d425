package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.LeftOut;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.scheduler.HashSchedulerTable;
import dev.sluice.lvs.scheduler.SchedulerKind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Determines which part of a desired service table fits into the data plane's fixed-size BPF maps,
 * and collects what had to be left out, with the reasons.
 *
 * <p>Existing services keep their entries, and removals always succeed. Only additions are left out
 * while a map is full, so one server too many does not keep the other servers from being updated.
 * {@link ServiceMapWriter} uses the check on the core thread while it applies a table.
 */
final class CapacityCheck {
  static final String SCHEDULES_FULL_REASON =
      "the scheduler tables are full: an mh or maglev service uses 4,093 slots, any"
          + " other at least one per server";

  private static final String FREED_LATER_HINT =
      "; removed entries are freed two minutes after their last connection";

  private static final String NO_FULL_NAT_REASON =
      "this plane has no room for the ports of lb_kind FNAT";

  static final String NO_IPV6_REASON = "this plane has no room for IPv6 clients";

  private final RealServerRecords realRecords;
  private final ScheduleSlotAllocator pool;
  private final List<LeftOut> leftOut = new ArrayList<>();
  private final boolean supportsFullNat;

  /** The value that {@link #lacksCapacity} had for the last completely applied table. */
  private boolean outgrown;

  /** Whether something in {@link #leftOut} was left out because a map is full or missing. */
  private boolean lacksCapacity;

  /**
   * Creates a check for the given server records and schedule pool.
   *
   * @param supportsFullNat whether the plane has the tables for full NAT
   */
  CapacityCheck(
      RealServerRecords realRecords, ScheduleSlotAllocator pool, boolean supportsFullNat) {
    this.supportsFullNat = supportsFullNat;
    this.realRecords = realRecords;
    this.pool = pool;
  }

  /** Returns everything that was left out since the last call, and starts a new collection. */
  List<LeftOut> leftOut() {
    List<LeftOut> all = List.copyOf(leftOut);
    outgrown = lacksCapacity;
    lacksCapacity = false;
    leftOut.clear();
    return all;
  }

  /**
   * Returns whether a plane with larger maps would accept some of what the last {@link #leftOut}
   * returned.
   */
  boolean outgrown() {
    return outgrown;
  }

  /** Records that a service could not be applied as desired. */
  void leaveOut(VirtualServer.Key service, String reason) {
    leftOut.add(new LeftOut(service, List.of(), reason));
  }

  /** Records that the change of a service has failed. */
  void leaveOut(VirtualServer.Key service, PlaneException failure) {
    lacksCapacity |= failure.isTableFull();
    leaveOut(service, String.valueOf(failure.getMessage()));
  }

  /** Records that a service was left out, and would fit into a plane with larger maps. */
  void leaveOutForCapacity(VirtualServer.Key service, String reason) {
    lacksCapacity = true;
    leaveOut(service, reason);
  }

  /** Records that a service was left out because the plane has its maximum number of services. */
  void leaveOutForServiceLimit(VirtualServer.Key service, int maxServices) {
    leaveOutForCapacity(
        service, "a plane holds %,d services".formatted(maxServices) + FREED_LATER_HINT);
  }

  /**
   * Returns the desired service, reduced to what fits. New servers that do not fit are left out,
   * and the service keeps its current scheduler if the pool has no space for the new scheduler's
   * schedule.
   *
   * @param existing the service as the plane has it, or null if the service is new
   */
  ServiceTable.Service trimToFit(@Nullable PlaneService existing, ServiceTable.Service desired) {
    if (!supportsFullNat) {
      List<RealKey> fullNatServers =
          desired.reals().stream()
              .filter(r -> r.method() == ForwardingMethod.FULLNAT)
              .map(ServiceTable.Real::key)
              .toList();
      if (!fullNatServers.isEmpty()) {
        return leaveOutServersForCapacity(desired, fullNatServers, NO_FULL_NAT_REASON);
      }
    }
    if (existing == null
        && desired.reals().size() <= realRecords.free()
        && pool.canAllocate(minScheduleSlots(desired))) {
      return desired;
    }
    List<RealKey> newServers = new ArrayList<>();
    for (ServiceTable.Real r : desired.reals()) {
      if (existing == null || !existing.reals.containsKey(r.key())) {
        newServers.add(r.key());
      }
    }
    boolean schedulerChanged =
        existing != null
            // An adopted service has no scheduler name, because the maps do not store it.
            && !existing.scheduling.name().isEmpty()
            && !existing.scheduling.name().equals(desired.scheduler());
    if (newServers.isEmpty() && !schedulerChanged) {
      return desired;
    }
    int slotsNeeded = minScheduleSlots(desired);
    int slotsHeld = existing == null ? 0 : existing.extents[existing.activeRing].length();
    if (slotsNeeded > slotsHeld && !pool.canAllocate(slotsNeeded)) {
      ServiceTable.Service kept = desired;
      if (existing != null && schedulerChanged) {
        leaveOutForCapacity(desired.key(), SCHEDULES_FULL_REASON);
        kept = copyWith(desired, existing.scheduling, desired.reals());
      }
      return leaveOutServersForCapacity(kept, newServers, SCHEDULES_FULL_REASON);
    }
    int freeRecords = realRecords.free();
    List<RealKey> surplus = new ArrayList<>();
    for (RealKey key : newServers) {
      boolean inTrash = existing != null && existing.trash.containsKey(key);
      if (!inTrash && freeRecords-- <= 0) {
        surplus.add(key);
      }
    }
    return surplus.isEmpty()
        ? desired
        : leaveOutServersForCapacity(
            desired,
            surplus,
            "this plane holds %,d real servers".formatted(realRecords.limit() - 1)
                + FREED_LATER_HINT);
  }

  private ServiceTable.Service leaveOutServersForCapacity(
      ServiceTable.Service service, List<RealKey> surplus, String reason) {
    lacksCapacity |= !surplus.isEmpty();
    return leaveOutServers(service, surplus, reason);
  }

  /**
   * Records that the given servers were left out, and returns the service with its remaining
   * servers.
   */
  ServiceTable.Service leaveOutServers(
      ServiceTable.Service service, List<RealKey> surplus, String reason) {
    if (surplus.isEmpty()) {
      return service;
    }
    leftOut.add(new LeftOut(service.key(), surplus, reason));
    Set<RealKey> excluded = new HashSet<>(surplus);
    return copyWith(
        service,
        service.scheduling(),
        service.reals().stream().filter(r -> !excluded.contains(r.key())).toList());
  }

  private static ServiceTable.Service copyWith(
      ServiceTable.Service service,
      ServiceTable.Scheduling scheduling,
      List<ServiceTable.Real> reals) {
    return new ServiceTable.Service(
        service.key(), scheduling, service.persistence(), service.features(), reals);
  }

  /**
   * Returns the minimum number of slots in the schedule pool that the service's scheduler needs.
   */
  private static int minScheduleSlots(ServiceTable.Service service) {
    int servers = service.reals().size();
    return switch (SchedulerKind.named(service.scheduler()).orElse(SchedulerKind.LC)) {
      case RR, WRR, LC, WLC, SED, NQ, FO, OVF, LBLC, LBLCR, TWOS -> servers;
      case SH, DH -> servers == 0 ? 0 : HashSchedulerTable.SH_DH_SLOTS;
      case MH, MAGLEV -> servers == 0 ? 0 : HashSchedulerTable.MAGLEV_SLOTS;
    };
  }
}
