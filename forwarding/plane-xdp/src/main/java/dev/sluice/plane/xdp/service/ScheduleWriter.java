package dev.sluice.plane.xdp.service;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.scheduler.HashSchedulerTable;
import dev.sluice.lvs.scheduler.PickSequence;
import dev.sluice.lvs.scheduler.RoundRobin;
import dev.sluice.lvs.scheduler.Scheduler;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.lvs.scheduler.SchedulerServerOrder;
import dev.sluice.lvs.scheduler.SchedulerServerOrder.Server;
import dev.sluice.lvs.scheduler.WeightedRoundRobin;
import dev.sluice.plane.xdp.layout.BpfStructBuffer;
import dev.sluice.plane.xdp.layout.EndpointHashTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.options.IpvsCompatibility;
import dev.sluice.plane.xdp.service.PlaneService.Real;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Builds a service's <em>schedule</em>, the array of server indexes from which the BPF programs
 * choose a server, and writes it into the maps. There are three kinds of schedule:
 *
 * <ul>
 *   <li>For rr and wrr, usually the precomputed sequence of picks, so that the programs only
 *       advance a cursor.
 *   <li>For lc and its relatives, the list of servers, which the programs compare by their load.
 *   <li>For sh, dh, mh and maglev, a hash table whose slots name servers.
 * </ul>
 *
 * <p>Schedules are double-buffered. A service has two descriptors, called <em>rings</em>, that
 * point into the {@link ScheduleSlotAllocator}. The writer fills the inactive ring and then makes
 * it the active one, so that a packet sees either the old servers or the new ones. Only when the
 * pool is full is a schedule overwritten in place. {@link ServerSetUpdater} calls the writer on the
 * core thread.
 */
final class ScheduleWriter {
  private final MemorySegment services;
  private final ScheduleSlotAllocator pool;
  private final int maxSequenceLength;
  private final IpvsCompatibility compatibility;
  private final BpfStructBuffer ring = new BpfStructBuffer(Layout.SchedRing.SIZE);

  ScheduleWriter(
      MemorySegment services,
      ScheduleSlotAllocator pool,
      int maxSequenceLength,
      IpvsCompatibility compatibility) {
    this.services = services;
    this.pool = pool;
    this.maxSequenceLength = maxSequenceLength;
    this.compatibility = compatibility;
  }

  private static long serviceOffset(int service) {
    return (long) service * Layout.Service.SIZE;
  }

  private static long ring(int service, int ringIndex) {
    return serviceOffset(service) + Layout.Service.RING + (long) ringIndex * Layout.SchedRing.SIZE;
  }

  /**
   * A schedule and the values for its ring.
   *
   * @param policy the scheduler and its flags, as {@link SchedulerPolicy} encodes them
   * @param preamble for a sequence, the number of picks before its repeating part; for a wrr list,
   *     the step by which the weight level falls
   * @param serverIndexes the contents of the schedule's slots
   * @param period the length of a sequence's repeating part, or else the number of slots; 0 if
   *     there is no server to choose
   * @param topLevel for a wrr list, the weight level at which a round starts
   * @param cursor the scheduler's initial position
   */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  private record Schedule(
      int policy, int preamble, int[] serverIndexes, int period, int topLevel, long cursor) {
    static Schedule list(int policy, int[] serverIndexes) {
      return new Schedule(policy, 0, serverIndexes, serverIndexes.length, 0, 0);
    }
  }

  /** Reserves the pool memory of the active schedule of a service in an adopted plane. */
  void adopt(PlaneService service) {
    service.activeRing =
        services.get(JAVA_INT, serviceOffset(service.index) + Layout.Service.ACTIVE_RING) & 1;
    long offset = ring(service.index, service.activeRing);
    int base = services.get(JAVA_INT, offset + Layout.SchedRing.BASE);
    int slots = services.get(JAVA_INT, offset + Layout.SchedRing.PERIOD);
    if (services.get(JAVA_INT, offset + Layout.SchedRing.POLICY) == Layout.POLICY_SEQUENCE) {
      slots += services.get(JAVA_INT, offset + Layout.SchedRing.PREAMBLE);
    }
    pool.reserve(base, slots);
    service.extents[service.activeRing] =
        new ScheduleSlotAllocator.Extent(
            base, (slots + Layout.POOL_LINE - 1) / Layout.POOL_LINE * Layout.POOL_LINE);
  }

  /**
   * Returns the service's servers in scheduling order. For rr and wrr, the result includes the
   * position that the BPF programs have reached.
   */
  SchedulerServerOrder<RealKey> currentOrder(PlaneService service) {
    SchedulerServerOrder<RealKey> order = service.serverOrder;
    if (!(order instanceof Scheduler<RealKey> scheduler)) {
      return order;
    }
    long offset = ring(service.index, service.activeRing);
    long cursor = SharedMemory.getLong(services, offset + Layout.SchedRing.CURSOR);
    if (services.get(JAVA_INT, offset + Layout.SchedRing.POLICY) == Layout.POLICY_SEQUENCE) {
      return service.sequence.stateAfter(cursor, scheduler);
    }
    // For a list of servers, the cursor's upper half is the position of the last pick plus one, and
    // its lower half is the current weight level of wrr.
    int last = (int) (cursor >>> 32) - 1;
    return switch (scheduler) {
      case RoundRobin<RealKey> rr -> new RoundRobin<>(rr.servers(), last);
      case WeightedRoundRobin<RealKey> wrr ->
          new WeightedRoundRobin<>(wrr.servers(), last, (int) cursor, wrr.step(), wrr.top());
    };
  }

  /**
   * Writes the schedule for the given servers, and makes it the active one.
   *
   * <p>If the pool is full, there are two fallbacks. A long rr or wrr sequence is replaced by the
   * plain list of servers. A schedule that is not longer than the current one overwrites it in
   * place, so that removing a server always succeeds.
   *
   * @throws PlaneException if the schedule does not fit even so; the previous schedule then stays
   *     active
   */
  void write(PlaneService service, SchedulerServerOrder<RealKey> order) {
    PickSequence<RealKey> previousSequence = service.sequence;
    Schedule schedule = buildSchedule(service, order);
    ScheduleSlotAllocator.Extent currentExtent = service.extents[service.activeRing];
    ScheduleSlotAllocator.Extent extent = allocate(schedule, currentExtent);
    if (extent == null && order instanceof Scheduler<RealKey> scheduler) {
      service.sequence = PickSequence.none();
      schedule = serverListSchedule(service, scheduler);
      extent = allocate(schedule, currentExtent);
    }
    if (extent == null) {
      service.sequence = previousSequence;
      throw PlaneException.tableFull(CapacityCheck.SCHEDULES_FULL_REASON);
    }
    service.serverOrder = order;
    int ringIndex = 1 - service.activeRing;
    pool.write(extent, schedule.serverIndexes);
    ring.putInt(Layout.SchedRing.BASE, extent.base());
    ring.putInt(Layout.SchedRing.PREAMBLE, schedule.preamble);
    ring.putInt(Layout.SchedRing.PERIOD, schedule.period);
    ring.putInt(Layout.SchedRing.POLICY, schedule.policy);
    ring.putLong(Layout.SchedRing.CURSOR, schedule.cursor);
    ring.copyTo(services, ring(service.index, ringIndex));
    services.set(
        JAVA_INT,
        serviceOffset(service.index) + Layout.Service.WRR_TOP_LEVEL + ringIndex * 4L,
        schedule.topLevel);
    SharedMemory.putInt(
        services, serviceOffset(service.index) + Layout.Service.ACTIVE_RING, ringIndex);
    if (extent.length() == 0 || extent.base() != currentExtent.base()) {
      pool.release(currentExtent);
    }
    service.extents[service.activeRing] = ScheduleSlotAllocator.Extent.NONE;
    service.extents[ringIndex] = extent;
    service.activeRing = ringIndex;
  }

  /**
   * Allocates an extent for the schedule. If the pool is full, reuses the current extent, or
   * returns null if that extent is too short.
   */
  private ScheduleSlotAllocator.@Nullable Extent allocate(
      Schedule schedule, ScheduleSlotAllocator.Extent currentExtent) {
    ScheduleSlotAllocator.Extent extent = pool.allocate(schedule.serverIndexes.length);
    return extent == null && schedule.serverIndexes.length <= currentExtent.length()
        ? pool.shorten(currentExtent, schedule.serverIndexes.length)
        : extent;
  }

  /** Releases the pool memory of the service's schedules. */
  void release(PlaneService service) {
    pool.release(service.extents[0]);
    pool.release(service.extents[1]);
  }

  private Schedule buildSchedule(PlaneService service, SchedulerServerOrder<RealKey> order) {
    int policy =
        SchedulerPolicy.encode(
            service.kind, service.scheduling, service.key.protocol(), compatibility);
    int hashPolicy = policy | (isDeterministic(service) ? Layout.POLICY_DETERMINISTIC : 0);
    service.sequence = PickSequence.none();
    return switch (service.kind) {
      case RR, WRR -> roundRobinSchedule(service, order);
      case LC, WLC, SED, NQ, FO, OVF, LBLC, LBLCR, TWOS ->
          Schedule.list(policy, serverIndexes(service, order.servers()));
      case SH ->
          hashSchedule(hashPolicy, service, order, HashSchedulerTable.sourceHash(order.servers()));
      case DH ->
          hashSchedule(
              hashPolicy, service, order, HashSchedulerTable.destinationHash(order.servers()));
      case MH -> maglevSchedule(hashPolicy, service, withLastWeights(service, order.servers()));
      case MAGLEV -> maglevSchedule(hashPolicy, service, usableServersSorted(order.servers()));
    };
  }

  /**
   * Builds the schedule for rr or wrr. It is a precomputed sequence if no server has a connection
   * limit and the order repeats soon enough. Otherwise it is the list of servers, through which the
   * programs step themselves.
   */
  private Schedule roundRobinSchedule(PlaneService service, SchedulerServerOrder<RealKey> order) {
    if (!(order instanceof Scheduler<RealKey> scheduler)) {
      throw new IllegalStateException(service.kind + " without a memory");
    }
    Optional<PickSequence<RealKey>> precomputed =
        hasNoConnectionLimits(service)
            ? PickSequence.of(scheduler, maxSequenceLength)
            : Optional.empty();
    if (precomputed.isPresent()) {
      PickSequence<RealKey> sequence = precomputed.get();
      service.sequence = sequence;
      int[] picks = new int[sequence.picks().size()];
      for (int i = 0; i < picks.length; i++) {
        picks[i] = serverIndex(service, sequence.picks().get(i));
      }
      return new Schedule(
          Layout.POLICY_SEQUENCE, sequence.preamble(), picks, sequence.period(), 0, 0);
    }
    return serverListSchedule(service, scheduler);
  }

  private static boolean hasNoConnectionLimits(PlaneService service) {
    for (Real real : service.reals.values()) {
      if (real.upperThreshold != 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * Builds an rr or wrr schedule that is just the list of servers, with the scheduler's current
   * position as its cursor.
   */
  private Schedule serverListSchedule(PlaneService service, Scheduler<RealKey> scheduler) {
    int policy =
        SchedulerPolicy.encode(
            service.kind, service.scheduling, service.key.protocol(), compatibility);
    int[] serverIndexes = serverIndexes(service, scheduler.servers());
    return switch (scheduler) {
      case RoundRobin<RealKey> rr ->
          new Schedule(policy, 0, serverIndexes, serverIndexes.length, 0, (rr.last() + 1L) << 32);
      case WeightedRoundRobin<RealKey> wrr ->
          new Schedule(
              policy,
              wrr.step(),
              serverIndexes,
              wrr.top() == 0 ? 0 : serverIndexes.length,
              wrr.top(),
              (wrr.last() + 1L) << 32 | wrr.level());
    };
  }

  /**
   * Returns whether a hash scheduler's choice depends only on the client and the set of servers,
   * and no server uses NAT. During a SYN flood, the programs can then forward SYNs without creating
   * entries.
   */
  private static boolean isDeterministic(PlaneService service) {
    return service.persistence.equals(Persistence.NONE)
        && service.reals.values().stream()
            .allMatch(r -> r.upperThreshold == 0 && r.method != ForwardingMethod.NAT);
  }

  private static Schedule hashSchedule(
      int policy, PlaneService service, SchedulerServerOrder<RealKey> order, int[] slots) {
    int[] serverIndexes = serverIndexes(service, order.servers());
    return Schedule.list(policy, Arrays.stream(slots).map(i -> serverIndexes[i]).toArray());
  }

  private static Schedule maglevSchedule(
      int policy, PlaneService service, List<Server<RealKey>> servers) {
    int[] serverIndexes = serverIndexes(service, servers);
    ToIntFunction<RealKey> seed = k -> EndpointHashTable.fold(k.address()) + k.port();
    int[] slots =
        service.kind == SchedulerKind.MH
            ? HashSchedulerTable.maglev(servers, seed)
            : HashSchedulerTable.evenMaglev(servers, seed);
    return Schedule.list(policy, Arrays.stream(slots).map(i -> serverIndexes[i]).toArray());
  }

  /**
   * Returns the servers with their last non-zero weights. A server whose weight has dropped to 0
   * thereby keeps its slots, and the clients of the other servers do not move.
   */
  private static List<Server<RealKey>> withLastWeights(
      PlaneService service, List<Server<RealKey>> servers) {
    List<Server<RealKey>> result = new ArrayList<>(servers.size());
    for (Server<RealKey> s : servers) {
      Real real = service.reals.get(s.key());
      result.add(new Server<>(s.key(), real == null ? s.weight() : real.lastNonZeroWeight));
    }
    return result;
  }

  /**
   * Returns the servers with a positive weight, sorted by address and port so that every director
   * builds the same table.
   */
  private static List<Server<RealKey>> usableServersSorted(List<Server<RealKey>> servers) {
    return servers.stream()
        .filter(s -> s.weight() > 0)
        .sorted(
            Comparator.comparing(
                    (Server<RealKey> s) -> s.key().address().getAddress(), Arrays::compareUnsigned)
                .thenComparingInt(s -> s.key().port()))
        .toList();
  }

  private static int[] serverIndexes(PlaneService service, List<Server<RealKey>> servers) {
    int[] serverIndexes = new int[servers.size()];
    for (int i = 0; i < serverIndexes.length; i++) {
      serverIndexes[i] = serverIndex(service, servers.get(i).key());
    }
    return serverIndexes;
  }

  private static int serverIndex(PlaneService service, RealKey key) {
    Real real = service.reals.get(key);
    if (real == null) {
      throw new IllegalStateException("the scheduler names a server that is not there: " + key);
    }
    return real.index;
  }
}
