package dev.sluice.plane.xdp.service;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.scheduler.RoundRobin;
import dev.sluice.lvs.scheduler.Scheduler;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.lvs.scheduler.Sequence;
import dev.sluice.lvs.scheduler.ServerOrder;
import dev.sluice.lvs.scheduler.ServerOrder.Server;
import dev.sluice.lvs.scheduler.SlotTable;
import dev.sluice.lvs.scheduler.WeightedRoundRobin;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.RecordBuffer;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.options.Compatibility;
import dev.sluice.plane.xdp.service.Service.Real;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Writes what the programs choose servers from: a sequence of picks, a list of servers or a table
 * of slots. Each service has two rings. The one not in use is written, then they are exchanged, so
 * a packet sees either the old servers or the new ones.
 */
final class ScheduleRings {
  private final MemorySegment services;
  private final ScheduleMemory pool;
  private final int sequencePicks;
  private final Compatibility like;
  private final RecordBuffer ring = new RecordBuffer(Layout.SchedRing.SIZE);

  ScheduleRings(
      MemorySegment services, ScheduleMemory pool, int sequencePicks, Compatibility like) {
    this.services = services;
    this.pool = pool;
    this.sequencePicks = sequencePicks;
    this.like = like;
  }

  private static long line(int service) {
    return (long) service * Layout.Service.SIZE;
  }

  private static long ring(int service, int which) {
    return line(service) + Layout.Service.RING + (long) which * Layout.SchedRing.SIZE;
  }

  /** The content of a ring. */
  @SuppressWarnings("ArrayRecordComponent") // compared by nobody
  private record Content(int policy, int preamble, int[] numbers, int period, int top, long next) {
    static Content list(int policy, int[] numbers) {
      return new Content(policy, 0, numbers, numbers.length, 0, 0);
    }
  }

  /** Takes the room that an adopted plane's service uses. */
  void adopt(Service service) {
    service.activeRing =
        services.get(JAVA_INT, line(service.number) + Layout.Service.ACTIVE_RING) & 1;
    long at = ring(service.number, service.activeRing);
    int base = services.get(JAVA_INT, at + Layout.SchedRing.BASE);
    int picks = services.get(JAVA_INT, at + Layout.SchedRing.PERIOD);
    if (services.get(JAVA_INT, at + Layout.SchedRing.POLICY) == Layout.POLICY_SEQUENCE) {
      picks += services.get(JAVA_INT, at + Layout.SchedRing.PREAMBLE);
    }
    pool.reserve(base, picks);
    service.extents[service.activeRing] =
        new ScheduleMemory.Extent(
            base, (picks + Layout.POOL_LINE - 1) / Layout.POOL_LINE * Layout.POOL_LINE);
  }

  /** The service's servers and where its scheduler stands, after what the programs picked. */
  ServerOrder<RealKey> now(Service service) {
    ServerOrder<RealKey> roster = service.roster;
    if (!(roster instanceof Scheduler<RealKey> scheduler)) {
      return roster;
    }
    long at = ring(service.number, service.activeRing);
    long next = SharedMemory.getLong(services, at + Layout.SchedRing.CURSOR);
    if (services.get(JAVA_INT, at + Layout.SchedRing.POLICY) == Layout.POLICY_SEQUENCE) {
      return service.sequence.after(next, scheduler);
    }
    int last = (int) (next >>> 32) - 1;
    return switch (scheduler) {
      case RoundRobin<RealKey> rr -> new RoundRobin<>(rr.servers(), last);
      case WeightedRoundRobin<RealKey> wrr ->
          new WeightedRoundRobin<>(wrr.servers(), last, (int) next, wrr.step(), wrr.top());
    };
  }

  /**
   * Makes the programs choose from this roster. Where the pool is full, a list of the servers has
   * to do instead of a long sequence, and what is no longer than before takes its place: a server
   * that goes, goes always.
   *
   * @throws PlaneException when the pool has no room; the programs choose as before
   */
  void write(Service service, ServerOrder<RealKey> roster) {
    Sequence<RealKey> sequence = service.sequence;
    Content content = content(service, roster);
    ScheduleMemory.Extent before = service.extents[service.activeRing];
    ScheduleMemory.Extent extent = place(content, before);
    if (extent == null && roster instanceof Scheduler<RealKey> scheduler) {
      service.sequence = Sequence.none();
      content = looking(service, scheduler);
      extent = place(content, before);
    }
    if (extent == null) {
      service.sequence = sequence;
      throw PlaneException.tableFull(CapacityCheck.SCHEDULES);
    }
    service.roster = roster;
    int which = 1 - service.activeRing;
    pool.write(extent, content.numbers);
    ring.putInt(Layout.SchedRing.BASE, extent.base());
    ring.putInt(Layout.SchedRing.PREAMBLE, content.preamble);
    ring.putInt(Layout.SchedRing.PERIOD, content.period);
    ring.putInt(Layout.SchedRing.POLICY, content.policy);
    ring.putLong(Layout.SchedRing.CURSOR, content.next);
    ring.copyTo(services, ring(service.number, which));
    services.set(
        JAVA_INT, line(service.number) + Layout.Service.WRR_TOP_LEVEL + which * 4L, content.top);
    SharedMemory.putInt(services, line(service.number) + Layout.Service.ACTIVE_RING, which);
    if (extent.length() == 0 || extent.base() != before.base()) {
      pool.release(before);
    }
    service.extents[service.activeRing] = ScheduleMemory.Extent.NONE;
    service.extents[which] = extent;
    service.activeRing = which;
  }

  /** A piece of the pool, or where it is full the one that is in use; null: that is too short. */
  private ScheduleMemory.@Nullable Extent place(Content content, ScheduleMemory.Extent before) {
    ScheduleMemory.Extent extent = pool.allocate(content.numbers.length);
    return extent == null && content.numbers.length <= before.length()
        ? pool.shorten(before, content.numbers.length)
        : extent;
  }

  /** Gives the service's room back. */
  void release(Service service) {
    pool.release(service.extents[0]);
    pool.release(service.extents[1]);
  }

  private Content content(Service service, ServerOrder<RealKey> roster) {
    int policy = Policy.of(service.kind, service.scheduling, service.key.protocol(), like);
    int hash = policy | (repeats(service) ? Layout.POLICY_DETERMINISTIC : 0);
    service.sequence = Sequence.none();
    return switch (service.kind) {
      case RR, WRR -> turns(service, roster);
      case LC, WLC, SED, NQ, FO, OVF, LBLC, LBLCR, TWOS ->
          Content.list(policy, numbers(service, roster.servers()));
      case SH -> slots(hash, service, roster, SlotTable.sourceHash(roster.servers()));
      case DH -> slots(hash, service, roster, SlotTable.destinationHash(roster.servers()));
      case MH -> maglev(hash, service, lastWeights(service, roster.servers()));
      case MAGLEV -> maglev(hash, service, live(roster.servers()));
    };
  }

  /**
   * The order as a sequence, if no server can become overloaded and the order soon repeats.
   * Otherwise the programs look at each server.
   */
  private Content turns(Service service, ServerOrder<RealKey> roster) {
    if (!(roster instanceof Scheduler<RealKey> scheduler)) {
      throw new IllegalStateException(service.kind + " without a memory");
    }
    Optional<Sequence<RealKey>> known =
        limitsNobody(service) ? Sequence.of(scheduler, sequencePicks) : Optional.empty();
    if (known.isPresent()) {
      Sequence<RealKey> sequence = known.get();
      service.sequence = sequence;
      int[] picks = new int[sequence.picks().size()];
      for (int i = 0; i < picks.length; i++) {
        picks[i] = number(service, sequence.picks().get(i));
      }
      return new Content(
          Layout.POLICY_SEQUENCE, sequence.preamble(), picks, sequence.period(), 0, 0);
    }
    return looking(service, scheduler);
  }

  private static boolean limitsNobody(Service service) {
    for (Real real : service.reals.values()) {
      if (real.upperThreshold != 0) {
        return false;
      }
    }
    return true;
  }

  /** The programs go from server to server themselves. */
  private Content looking(Service service, Scheduler<RealKey> scheduler) {
    int policy = Policy.of(service.kind, service.scheduling, service.key.protocol(), like);
    int[] numbers = numbers(service, scheduler.servers());
    return switch (scheduler) {
      case RoundRobin<RealKey> rr ->
          new Content(policy, 0, numbers, numbers.length, 0, (rr.last() + 1L) << 32);
      case WeightedRoundRobin<RealKey> wrr ->
          new Content(
              policy,
              wrr.step(),
              numbers,
              wrr.top() == 0 ? 0 : numbers.length,
              wrr.top(),
              (wrr.last() + 1L) << 32 | wrr.level());
    };
  }

  /**
   * Whether a client's server follows from client and servers alone, and no answer comes by here.
   */
  private static boolean repeats(Service service) {
    return service.persistence.equals(Persistence.NONE)
        && service.reals.values().stream()
            .allMatch(r -> r.upperThreshold == 0 && r.method != ForwardingMethod.NAT);
  }

  private static Content slots(
      int policy, Service service, ServerOrder<RealKey> roster, int[] slots) {
    int[] numbers = numbers(service, roster.servers());
    return Content.list(policy, Arrays.stream(slots).map(i -> numbers[i]).toArray());
  }

  private static Content maglev(int policy, Service service, List<Server<RealKey>> servers) {
    int[] numbers = numbers(service, servers);
    ToIntFunction<RealKey> seed = k -> ServiceIndex.fold(k.address()) + k.port();
    int[] slots =
        service.kind == SchedulerKind.MH
            ? SlotTable.maglev(servers, seed)
            : SlotTable.evenMaglev(servers, seed);
    return Content.list(policy, Arrays.stream(slots).map(i -> numbers[i]).toArray());
  }

  /** A server whose weight is 0 now keeps its slots, so that nobody else's clients move. */
  private static List<Server<RealKey>> lastWeights(Service service, List<Server<RealKey>> servers) {
    List<Server<RealKey>> result = new ArrayList<>(servers.size());
    for (Server<RealKey> s : servers) {
      Real real = service.reals.get(s.key());
      result.add(new Server<>(s.key(), real == null ? s.weight() : real.lastWeight));
    }
    return result;
  }

  /** The servers that can be chosen, in an order that is the same at every director. */
  private static List<Server<RealKey>> live(List<Server<RealKey>> servers) {
    return servers.stream()
        .filter(s -> s.weight() > 0)
        .sorted(
            Comparator.comparing(
                    (Server<RealKey> s) -> s.key().address().getAddress(), Arrays::compareUnsigned)
                .thenComparingInt(s -> s.key().port()))
        .toList();
  }

  private static int[] numbers(Service service, List<Server<RealKey>> servers) {
    int[] numbers = new int[servers.size()];
    for (int i = 0; i < numbers.length; i++) {
      numbers[i] = number(service, servers.get(i).key());
    }
    return numbers;
  }

  private static int number(Service service, RealKey key) {
    Real real = service.reals.get(key);
    if (real == null) {
      throw new IllegalStateException("the scheduler names a server that is not there: " + key);
    }
    return real.number;
  }
}
