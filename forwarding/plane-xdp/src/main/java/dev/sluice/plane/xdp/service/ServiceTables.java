package dev.sluice.plane.xdp.service;

import dev.sluice.config.PortRange;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.netlink.XfrmPolicies;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.Plane.ApplyResult;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Force;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.lvs.scheduler.ServerOrder;
import dev.sluice.plane.xdp.layout.AccessLists;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.ServiceIndex.Endpoint;
import dev.sluice.plane.xdp.layout.ServiceRecords;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.options.Options;
import dev.sluice.plane.xdp.route.NextHops;
import dev.sluice.plane.xdp.service.Service.Real;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the services and real servers in the kernel equal to a desired table. Packets go on
 * meanwhile, so a reference is written last and removed first.
 */
public final class ServiceTables {
  private final PlaneMaps maps;
  private final ServiceRecords lines;
  private final ServiceIndex index;
  private final ScheduleMemory pool;
  private final CapacityCheck capacity;
  private final ScheduleRings rings;
  private final ServerForwarding forwarding;
  private final RealServers reals;
  private final ServerChange servers;
  private final TrafficCounters counting;
  private final WildcardServices wildcards;
  private final AccessLists access;
  private final BlockLists blocks;
  private final DirectorMacs directors;
  private final Ipsec ipsec;
  private final Ipv6Stages ipv6;
  private final Map<VirtualServer.Key, Service> services = new LinkedHashMap<>();

  /** The values of {@link #services}; null: they have changed. */
  private @Nullable List<Service> listed;

  /** False: no service or server waits to be forgotten. */
  private boolean mayHaveRemoved = true;

  public ServiceTables(
      PlaneMaps maps,
      NextHops hops,
      TrafficCounters counting,
      Options options,
      @Nullable XfrmPolicies policies) {
    RealServerRecords realLines = new RealServerRecords(maps.reals);
    this.maps = maps;
    this.counting = counting;
    this.lines = new ServiceRecords(maps.services, maps.serviceLimit());
    this.index = new ServiceIndex(maps.serviceTable, lines::address);
    this.pool = new ScheduleMemory(maps.pool);
    this.rings =
        new ScheduleRings(maps.services, pool, options.ringPicks(), options.compatibility());
    this.capacity = new CapacityCheck(realLines, pool, maps.hasFullNat());
    this.access = new AccessLists(maps.map(Layout.ACCESS_MAP), maps.adopted());
    this.blocks = new BlockLists(maps);
    this.directors = new DirectorMacs(hops, access);
    this.ipsec = new Ipsec(policies, access);
    this.ipv6 = new Ipv6Stages(maps);
    this.forwarding = new ServerForwarding(maps, realLines, hops, ipsec);
    this.reals =
        new RealServers(realLines, forwarding, counting, maps.map(Layout.STREAKS_MAP).mmap());
    this.servers = new ServerChange(lines, rings, reals, options.compatibility());
    this.wildcards = new WildcardServices(maps, realLines, ipsec);
    if (maps.adopted()) {
      new PlaneTakeover(lines, rings, realLines, forwarding)
          .read()
          .forEach(service -> services.put(service.key, service));
    }
  }

  /** One of them, perhaps a removed one; null: it is not known. */
  public @Nullable Service service(VirtualServer.Key key) {
    return services.get(key);
  }

  /** Services in the order they came, removed ones included. */
  public List<Service> services() {
    if (listed == null) {
      listed = List.copyOf(services.values());
    }
    return listed;
  }

  /** The servers that packets cannot reach, with the reason. */
  public Map<RealKey, Diagnosis> unusable(VirtualServer.Key service, List<ServiceTable.Real> of) {
    Map<RealKey, Diagnosis> reasons = new LinkedHashMap<>();
    for (ServiceTable.Real real : of) {
      Diagnosis fault = forwarding.fault(service, real);
      if (fault != null) {
        reasons.put(real.key(), fault);
      }
    }
    return reasons;
  }

  // --- applying --------------------------------------------------------------------------------

  /**
   * Existing services come first: a server that replaces a dead one must not find its place taken.
   */
  public ApplyResult apply(ServiceTable table, int now) {
    int added = 0;
    int changed = 0;
    int removed = 0;
    mayHaveRemoved = true;
    ipsec.write(services.values(), table);
    directors.prepare(table);
    Map<VirtualServer.Key, ServiceTable.Service> wanted = new LinkedHashMap<>();
    List<Service> unsettled = unsettled(table, wanted);
    ipv6.prepare(wanted, capacity);
    for (Service service : unsettled) {
      if (service.removed) {
        continue;
      }
      ServiceTable.Service desired = wanted.remove(service.key);
      if (desired == null) {
        remove(service, now);
        removed++;
        continue;
      }
      if (desired.equals(service.fulfilled)) {
        service.fulfilled = desired; // the same object next time, and soon compared
        continue;
      }
      ServiceTable.Service fits = capacity.fitting(service, desired);
      if (!service.whole
          || !service.features.equals(fits.features())
          || servers.differs(service, fits)) {
        enforce(service.key, () -> change(service, fits, now));
        changed++;
      }
      fulfilled(service, desired, fits);
    }
    for (ServiceTable.Service d : wanted.values()) {
      Service known = services.get(d.key());
      if (known == null && lines.full()) {
        capacity.noNumberFor(d.key(), lines.limit() - 1);
        continue;
      }
      ServiceTable.Service fits = capacity.fitting(known, d);
      enforce(d.key(), () -> add(fits, now));
      fulfilled(services.get(d.key()), d, fits);
      added++;
    }
    blocks.write(table.blocked(), services, capacity);
    wildcards.write(services(), table.rules(), blocks.inUse(), capacity);
    refreshPorts();
    return new ApplyResult(added, changed, removed, capacity.leftOut());
  }

  /**
   * Skips the services that are already active and have not moved: usually all but a few.
   *
   * @param wanted gets the table's other services
   * @return the plane's other services
   */
  @SuppressWarnings("ReferenceEquality") // an unchanged service is the same object
  private List<Service> unsettled(
      ServiceTable table, Map<VirtualServer.Key, ServiceTable.Service> wanted) {
    List<Service> others = new ArrayList<>();
    Iterator<Service> present = services().iterator();
    table
        .services()
        .forEach(desired -> {
          Service service = present.hasNext() ? present.next() : null;
          if (service == null || service.fulfilled != desired) {
            wanted.put(desired.key(), desired);
            if (service != null) {
              others.add(service);
            }
          }
        });
    present.forEachRemaining(others::add);
    return others;
  }

  private void fulfilled(
      @Nullable Service service, ServiceTable.Service desired, ServiceTable.Service fits) {
    if (service != null) {
      service.fulfilled = service.whole && fits.equals(desired) ? desired : null;

      if (service.key.mark() == 0) {
        index.fullNat(Endpoint.of(service.key), hasFullNat(fits));
      }
    }
  }

  /** A change that the kernel or a table refuses is tried again with the next table. */
  private void enforce(VirtualServer.Key key, Runnable change) {
    boolean whole = false;
    try {
      change.run();
      whole = true;
    } catch (PlaneException e) {
      capacity.leaveOut(key, e);
    } finally {
      Service service = services.get(key);
      if (service != null) {
        service.whole = whole;
      }
    }
  }

  private void add(ServiceTable.Service desired, int now) {
    Service service = services.get(desired.key());
    if (service == null) {
      int number = lines.allocate(desired.key());
      service =
          new Service(number, desired.key(), desired.scheduling(), ServerChange.kind(desired));
      services.put(desired.key(), service);
      listed = null;
    } else {
      // IPVS forgets a removed service's totals, and remembers those of its servers.
      counting.restart(service);
      service.removed = false;
      service.scheduling = desired.scheduling();
      service.kind = ServerChange.kind(desired);
      service.roster = ServerOrder.of(service.kind, List.of());
    }
    reals.byRoute(service, desired.features().force().isPerPacket());
    trust(service, trustedBy(desired));
    servers.fill(service, desired, now);
    features(service, desired.features());
  }

  private static Access trustedBy(ServiceTable.Service desired) {
    return new Access(
        desired.reals().stream()
            .flatMap(real -> real.fullNat().trusted().stream())
            .distinct()
            .map(net -> new ServiceTable.Prefix(net.address(), net.bits()))
            .toList(),
        List.of());
  }

  /** Sets which clients say themselves for whom they ask. */
  private void trust(Service service, Access trusted) {
    if (!trusted.equals(service.trusted)) {
      int list = Layout.TRUSTED_LISTS + service.number;
      try {
        access.change(list, service.trusted, trusted);
      } catch (PlaneException _) {
        Access common = AccessLists.common(service.trusted, trusted);
        access.change(list, service.trusted, common);
        service.trusted = common;
        access.change(list, common, trusted);
      }
      service.trusted = trusted;
    }
  }

  /**
   * Fails closed: if the lists do not fit, only clients that the old and the new ones allow come.
   */
  private void list(Service service, Access wanted) {
    try {
      access.change(service.number, service.listed, wanted);
    } catch (PlaneException _) {
      lines.refuseStrangers(service.number);
      SharedMemory.letProgramsPass();
      Access common = AccessLists.common(service.listed, wanted);
      access.change(service.number, service.listed, common);
      service.listed = common;
      access.change(service.number, common, wanted); // there may be room now
    }
    service.listed = wanted;
  }

  /** Also puts it into force, or takes it out: then its packets pass as if it were not there. */
  private void features(Service service, Features features) {
    if (!features.access().equals(service.listed)) {
      list(service, features.access());
      SharedMemory.letProgramsPass(); // the flags may only be seen with the lists
    }
    service.features = features;
    lines.features(service.number, features);
    if (service.key.mark() != 0) {
      return; // rules lead to it
    }
    if (features.force() == Force.NEVER) {
      index.remove(Endpoint.of(service.key));
    } else {
      index.put(Endpoint.of(service.key), service.number);
    }
  }

  private void change(Service service, ServiceTable.Service desired, int now) {
    reals.byRoute(service, desired.features().force().isPerPacket());
    boolean differs = !service.whole || !service.features.equals(desired.features());
    // Nobody may be reset between two steps: who keeps connections does so before their servers go.
    boolean keeps = desired.features().lostServer() == LostServer.DROP;
    try {
      trust(service, trustedBy(desired));
      if (differs && keeps) {
        features(service, desired.features());
      }
    } finally {
      // One full table must keep neither a dead server nor a wider access list.
      try {
        servers.change(service, desired, now);
      } finally {
        if (differs) {
          features(service, desired.features());
        }
      }
    }
  }

  private void remove(Service service, int now) {
    service.fulfilled = null;
    lines.removed(service.number);
    service.removed = true;
    for (Real real : List.copyOf(service.reals.values())) {
      service.reals.remove(real.key);
      reals.leave(service, real, now);
    }
  }

  /** Whether something was left out that a larger plane would take. */
  public boolean outgrown() {
    return capacity.outgrown();
  }

  /**
   * A server that the plane before this one had and the table has not: its connections find it
   * removed, and go on when it comes back.
   *
   * @param method says whether its answers come by here
   * @param now jiffies
   */
  public void remember(VirtualServer.Key key, RealKey server, ForwardingMethod method, int now) {
    Service service = services.get(key);
    if (reals.full() || (service == null && lines.full()) || !ipv6.prepare(key, server)) {
      return;
    }
    if (service == null) {
      int number = lines.allocate(key);
      service = new Service(number, key, Scheduling.of(""), SchedulerKind.LC);
      lines.removed(number);
      service.removed = true;
      services.put(key, service);
      listed = null;
    }
    mayHaveRemoved = true;
    boolean hadFullNat = service.fullNat;
    reals.remember(service, server, method, now);
    if (service.fullNat && !hadFullNat && maps.hasFullNat()) {
      // No table may have had such a server yet, and its replies would go to the stack.
      maps.programs().needFullNat();
      refreshPorts();
      wildcards.enableFullNat();
    }
  }

  /** The ports of servers with full NAT, and how many of them connections have. */
  public List<Plane.LocalPorts> localPorts(
      Function<Set<VirtualServer.Key>, List<Plane.ServiceCounters>> counters,
      IntUnaryOperator halfClosed) {
    return LocalPortCount.of(services(), forwarding.locals(), counters, halfClosed);
  }

  /** The number of an address that other planes' connections have; 0: there is no room for it. */
  public int localAddress(InetAddress address) {
    return forwarding.locals().number(address);
  }

  /** Lets a server's local ports go on in turn, as the plane before this one gave them. */
  public void portTurn(int real, int next) {
    forwarding.locals().turn(real, next);
  }

  /** Whether there is no room for a server that another director tells of. */
  public boolean crowded() {
    return reals.crowded();
  }

  // --- what changes around them ----------------------------------------------------------------

  /** Reads which ports and addresses full NAT may use, where it is in use. */
  public void refreshPorts() {
    if (services().stream().anyMatch(service -> service.fullNat)) {
      PortRange free = PortRange.here();
      wildcards.ports(free);
      forwarding.refreshSources(free);
    }
  }

  /** Handles changed timeouts of the plane. */
  public void timesChanged() {
    wildcards.writeCommon(services.values());
  }

  /** Handles a changed next hop. */
  public void hopChanged(InetAddress address) {
    forwarding.hopChanged(address);
    directors.hopChanged(address);
  }

  /** The other directors, whose frames are for this machine's own server. */
  public DirectorMacs directors() {
    return directors;
  }

  /** Handles other IPsec policies. */
  public void policiesChanged() {
    ipsec.write(services.values(), ServiceTable.empty());
    wildcards.write();
    forwarding.policiesChanged();
  }

  /** As {@link WildcardServices#firewall} has it. */
  public void firewall(boolean asks, boolean sendsOn) {
    wildcards.firewall(asks, sendsOn);
  }

  public Ipsec ipsec() {
    return ipsec;
  }

  public Ipv6Stages ipv6() {
    return ipv6;
  }

  /** Whether the server is a program on this machine. */
  public boolean isHere(RealKey server) {
    return forwarding.isHere(server);
  }

  /** Whether this machine is a server of its own services, with NAT. */
  public boolean servesHere() {
    return forwarding.servesHere();
  }

  /** Turns tracing on or off. */
  public void trace(boolean on) {
    wildcards.trace(on);
  }

  // --- housekeeping ----------------------------------------------------------------------------

  /** Once a second. */
  public void tick() {
    pool.tick();
  }

  /**
   * Forgets removed servers and services that nothing refers to any more.
   *
   * @param entriesOfReal entries in the connection tables by the server's number
   * @return false: nothing has come or gone since the last call
   */
  public boolean forgetIdle(IntUnaryOperator entriesOfReal, int now, int jiffiesPerSecond) {
    if (!mayHaveRemoved) {
      return false;
    }
    boolean left = false;
    for (Service service : services()) {
      reals.forgetIdle(service, entriesOfReal, now, jiffiesPerSecond);
      left |= !service.trash.isEmpty();
      if (service.removed && service.trash.isEmpty()) {
        forget(service);
      }
    }
    mayHaveRemoved = left;
    return true;
  }

  private void forget(Service service) {
    access.change(service.number, service.listed, Access.EVERYBODY);
    trust(service, Access.EVERYBODY);
    if (service.key.mark() == 0) {
      index.remove(Endpoint.of(service.key));
    }
    lines.free(service.number);
    rings.release(service);
    services.remove(service.key);
    listed = null;
  }

  public static boolean hasFullNat(ServiceTable.Service service) {
    return service.reals().stream().anyMatch(r -> r.method() == ForwardingMethod.FULLNAT);
  }
}
