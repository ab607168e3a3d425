package dev.sluice.plane.xdp.service;

import dev.sluice.config.FullNatPortRange;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.netlink.XfrmPolicyReader;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.DataPlane.ApplyResult;
import dev.sluice.lvs.DataPlane.FirewallNat;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.lvs.scheduler.SchedulerServerOrder;
import dev.sluice.plane.xdp.layout.AccessListTrie;
import dev.sluice.plane.xdp.layout.EndpointHashTable;
import dev.sluice.plane.xdp.layout.EndpointHashTable.Endpoint;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceRecords;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.options.PlaneOptions;
import dev.sluice.plane.xdp.route.NextHopResolver;
import dev.sluice.plane.xdp.service.PlaneService.Real;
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
 * Applies a desired {@link ServiceTable} to the BPF maps of the eBPF data plane. This is the entry
 * point of the package: it holds the state of all services, and delegates to one writer for each
 * kind of map.
 *
 * <p>{@link #apply} compares the table with the current state, and adds, changes or removes only
 * the services that differ. Whatever does not fit into the maps is left out and reported, and the
 * rest is still applied. Packets keep flowing during a change, so a record is written before
 * anything refers to it, and references are removed before their record. A removed service or
 * server keeps its record until no connection refers to it ({@link #purgeRemoved}).
 *
 * <p>{@code XdpPlane} creates one instance for each plane and calls it on the core thread. Only
 * {@link #localAddressIndex} is also called on other threads.
 */
public final class ServiceMapWriter {
  private final PlaneMaps maps;
  private final ServiceRecords serviceRecords;
  private final EndpointHashTable servicesByEndpoint;
  private final ScheduleSlotAllocator pool;
  private final CapacityCheck capacity;
  private final ScheduleWriter scheduleWriter;
  private final ServerForwardingWriter forwarding;
  private final RealServerManager reals;
  private final ServerSetUpdater serverUpdater;
  private final TrafficCounters trafficCounters;
  private final PlaneFeatureWriter featureWriter;
  private final AccessListTrie accessLists;
  private final BlockListWriter blocks;
  private final DirectorMacWriter directors;
  private final IpsecListWriter ipsec;
  private final Ipv6ProgramLoader ipv6;
  private final Map<VirtualServer.Key, PlaneService> services = new LinkedHashMap<>();

  /** A cached list of the values of {@link #services}, or null if they have changed. */
  private @Nullable List<PlaneService> serviceList;

  /** The match rules of the last table. */
  private List<MarkRule> appliedRules = List.of();

  /** False if it is known that no removed service or server is waiting to be freed. */
  private boolean mayHaveRemoved = true;

  public ServiceMapWriter(
      PlaneMaps maps,
      NextHopResolver hops,
      TrafficCounters trafficCounters,
      PlaneOptions options,
      @Nullable XfrmPolicyReader policies) {
    RealServerRecords realRecords = new RealServerRecords(maps.reals);
    this.maps = maps;
    this.trafficCounters = trafficCounters;
    this.serviceRecords = new ServiceRecords(maps.services, maps.serviceLimit());
    this.servicesByEndpoint = new EndpointHashTable(maps.serviceTable, serviceRecords::address);
    this.pool = new ScheduleSlotAllocator(maps.schedulePool);
    this.scheduleWriter =
        new ScheduleWriter(
            maps.services, pool, options.maxSequenceLength(), options.compatibility());
    this.capacity = new CapacityCheck(realRecords, pool, maps.hasFullNat());
    this.accessLists = new AccessListTrie(maps.map(Layout.ACCESS_MAP), maps.adopted());
    this.blocks = new BlockListWriter(maps);
    this.directors = new DirectorMacWriter(hops, accessLists);
    this.ipsec = new IpsecListWriter(policies, accessLists);
    this.ipv6 = new Ipv6ProgramLoader(maps);
    this.forwarding = new ServerForwardingWriter(maps, realRecords, hops, ipsec);
    this.reals =
        new RealServerManager(
            realRecords, forwarding, trafficCounters, maps.map(Layout.STREAKS_MAP).mmap());
    this.serverUpdater =
        new ServerSetUpdater(serviceRecords, scheduleWriter, reals, options.compatibility());
    this.featureWriter = new PlaneFeatureWriter(maps, realRecords, ipsec);
    if (maps.adopted()) {
      new AdoptedPlaneReader(serviceRecords, scheduleWriter, realRecords, forwarding)
          .read()
          .forEach(service -> services.put(service.key, service));
    }
  }

  /**
   * Returns the service with the given key, which may be a removed one, or null if there is none.
   */
  public @Nullable PlaneService service(VirtualServer.Key key) {
    return services.get(key);
  }

  /** Returns all services, including removed ones, in the order in which they were added. */
  public List<PlaneService> services() {
    if (serviceList == null) {
      serviceList = List.copyOf(services.values());
    }
    return serviceList;
  }

  /**
   * Returns those of the given servers that the service's packets cannot reach, each with the
   * reason.
   */
  public Map<RealKey, Diagnosis> findUnusableServers(
      VirtualServer.Key service, List<ServiceTable.Real> candidates) {
    Map<RealKey, Diagnosis> reasons = new LinkedHashMap<>();
    for (ServiceTable.Real real : candidates) {
      Diagnosis fault = forwarding.diagnose(service, real);
      if (fault != null) {
        reasons.put(real.key(), fault);
      }
    }
    return reasons;
  }

  // --- Applying a service table ---

  /**
   * Changes the maps to match the table. Existing services are updated before new ones are added,
   * so that a server that replaces a failed one does not find its capacity taken by a new service.
   *
   * @param now the current time in jiffies
   */
  public ApplyResult apply(ServiceTable table, int now) {
    int added = 0;
    int changed = 0;
    int removed = 0;
    mayHaveRemoved = true;
    ipsec.write(services.values(), table);
    directors.prepare(table);
    Map<VirtualServer.Key, ServiceTable.Service> desiredByKey = new LinkedHashMap<>();
    List<PlaneService> changedServices = findChanged(table, desiredByKey);
    ipv6.prepare(desiredByKey, capacity);
    for (PlaneService service : changedServices) {
      if (service.removed) {
        continue;
      }
      ServiceTable.Service desired = desiredByKey.remove(service.key);
      if (desired == null) {
        remove(service, now);
        removed++;
        continue;
      }
      if (desired.equals(service.applied)) {
        // Keep the new instance, so that the next comparison succeeds by identity.
        service.applied = desired;
        continue;
      }
      ServiceTable.Service trimmed = capacity.trimToFit(service, desired);
      if (!service.consistent
          || !service.features.equals(trimmed.features())
          || serverUpdater.differs(service, trimmed)) {
        tryChange(service.key, () -> change(service, trimmed, table.rules(), now));
        changed++;
      }
      markApplied(service, desired, trimmed);
    }
    for (ServiceTable.Service addition : desiredByKey.values()) {
      PlaneService existing = services.get(addition.key());
      if (existing == null && serviceRecords.isFull()) {
        capacity.leaveOutForServiceLimit(addition.key(), serviceRecords.limit() - 1);
        continue;
      }
      ServiceTable.Service trimmed = capacity.trimToFit(existing, addition);
      tryChange(addition.key(), () -> add(trimmed, table.rules(), now));
      markApplied(services.get(addition.key()), addition, trimmed);
      added++;
    }
    blocks.write(table.blocked(), services, capacity);
    featureWriter.write(services(), table.rules(), blocks.hasBlocks(), capacity);
    if (!table.rules().equals(appliedRules)) {
      services().stream()
          .filter(service -> !service.removed)
          .forEach(service -> choosePath(service, service.features, table.rules()));
      appliedRules = table.rules();
    }
    refreshFullNatSources();
    return new ApplyResult(added, changed, removed, capacity.leftOut());
  }

  /**
   * Keeps the service's requests off the fast path if the slow path must decide for each of them
   * whether the service applies. That is so if the decision needs a route lookup or the sender's
   * MAC address, and if a match rule may take precedence over the service.
   */
  private void choosePath(PlaneService service, Features features, List<MarkRule> rules) {
    boolean covered = rules.stream().anyMatch(rule -> rule.mayCover(service.key));
    serviceRecords.setMatchCovered(service.index, covered);
    reals.setPerPacketCheck(service, covered || features.activation().isPerPacket());
  }

  /**
   * Compares the table with the plane's services position by position, and skips each service that
   * is already applied and has kept its position. That is usually all but a few.
   *
   * @param desiredByKey receives the table's services that were not skipped
   * @return the plane's services that were not skipped
   */
  @SuppressWarnings("ReferenceEquality") // An unchanged service is the same object.
  private List<PlaneService> findChanged(
      ServiceTable table, Map<VirtualServer.Key, ServiceTable.Service> desiredByKey) {
    List<PlaneService> changed = new ArrayList<>();
    Iterator<PlaneService> current = services().iterator();
    table
        .services()
        .forEach(desired -> {
          PlaneService service = current.hasNext() ? current.next() : null;
          if (service == null || service.applied != desired) {
            desiredByKey.put(desired.key(), desired);
            if (service != null) {
              changed.add(service);
            }
          }
        });
    current.forEachRemaining(changed::add);
    return changed;
  }

  private void markApplied(
      @Nullable PlaneService service, ServiceTable.Service desired, ServiceTable.Service trimmed) {
    if (service != null) {
      service.applied = service.consistent && trimmed.equals(desired) ? desired : null;

      if (service.key.mark() == 0) {
        servicesByEndpoint.setFullNatHint(Endpoint.of(service.key), hasFullNat(trimmed));
      }
    }
  }

  /**
   * Runs the change of one service. If the kernel or a full map refuses it, the service is reported
   * as left out and marked as inconsistent, so that the next table tries again.
   */
  private void tryChange(VirtualServer.Key key, Runnable change) {
    boolean succeeded = false;
    try {
      change.run();
      succeeded = true;
    } catch (PlaneException e) {
      capacity.leaveOut(key, e);
    } finally {
      PlaneService service = services.get(key);
      if (service != null) {
        service.consistent = succeeded;
      }
    }
  }

  private void add(ServiceTable.Service desired, List<MarkRule> rules, int now) {
    PlaneService service = services.get(desired.key());
    if (service == null) {
      int serviceIndex = serviceRecords.allocate(desired.key());
      service =
          new PlaneService(
              serviceIndex,
              desired.key(),
              desired.scheduling(),
              ServerSetUpdater.schedulerKind(desired));
      services.put(desired.key(), service);
      serviceList = null;
    } else {
      // The service was removed before. As in IPVS, its totals restart at 0, while its servers keep
      // theirs.
      trafficCounters.resetService(service);
      service.removed = false;
      service.scheduling = desired.scheduling();
      service.kind = ServerSetUpdater.schedulerKind(desired);
      service.serverOrder = SchedulerServerOrder.of(service.kind, List.of());
    }
    choosePath(service, desired.features(), rules);
    writeTrustedProxies(service, trustedProxiesOf(desired));
    serverUpdater.initialize(service, desired, now);
    writeFeatures(service, desired.features());
  }

  private static Access trustedProxiesOf(ServiceTable.Service desired) {
    return new Access(
        desired.reals().stream()
            .flatMap(real -> real.fullNat().trusted().stream())
            .distinct()
            .map(net -> new ServiceTable.Prefix(net.address(), net.bits()))
            .toList(),
        List.of());
  }

  /**
   * Writes the client networks that are trusted to send a PROXY header themselves. If the trie is
   * full, obsolete prefixes are deleted first.
   */
  private void writeTrustedProxies(PlaneService service, Access trusted) {
    if (!trusted.equals(service.trustedProxies)) {
      int listId = Layout.TRUSTED_LISTS + service.index;
      try {
        accessLists.replaceList(listId, service.trustedProxies, trusted);
      } catch (PlaneException _) {
        Access common = AccessListTrie.safeSubset(service.trustedProxies, trusted);
        accessLists.replaceList(listId, service.trustedProxies, common);
        service.trustedProxies = common;
        accessLists.replaceList(listId, common, trusted);
      }
      service.trustedProxies = trusted;
    }
  }

  /**
   * Writes the service's allow and deny lists. If the trie is full, the method fails closed: only
   * clients that both the old and the new lists allow are admitted.
   */
  private void writeAccessList(PlaneService service, Access desired) {
    try {
      accessLists.replaceList(service.index, service.writtenAccess, desired);
    } catch (PlaneException _) {
      serviceRecords.denyUnlistedClients(service.index);
      SharedMemory.awaitInFlightPackets();
      Access common = AccessListTrie.safeSubset(service.writtenAccess, desired);
      accessLists.replaceList(service.index, service.writtenAccess, common);
      service.writtenAccess = common;
      // Deleting the obsolete prefixes may have freed enough space.
      accessLists.replaceList(service.index, common, desired);
    }
    service.writtenAccess = desired;
  }

  /**
   * Writes the service's options and access lists, and activates or deactivates the service. The
   * packets of an inactive service pass as if the service did not exist.
   */
  private void writeFeatures(PlaneService service, Features features) {
    if (!features.access().equals(service.writtenAccess)) {
      writeAccessList(service, features.access());
      // A program that sees the new flags must also see the new lists.
      SharedMemory.awaitInFlightPackets();
    }
    service.features = features;
    serviceRecords.writeFeatures(service.index, features);
    if (service.key.mark() != 0) {
      return; // A firewall-mark service is found through match rules, and not by its endpoint.
    }
    if (features.activation() == Activation.NEVER) {
      servicesByEndpoint.remove(Endpoint.of(service.key));
    } else {
      servicesByEndpoint.put(Endpoint.of(service.key), service.index);
    }
  }

  private void change(
      PlaneService service, ServiceTable.Service desired, List<MarkRule> rules, int now) {
    choosePath(service, desired.features(), rules);
    boolean featuresDiffer = !service.consistent || !service.features.equals(desired.features());
    // If the new features keep the connections of removed servers, write them before servers are
    // removed. Otherwise clients could be reset between the two steps.
    boolean keepsConnections = desired.features().lostServer() == LostServer.DROP;
    try {
      writeTrustedProxies(service, trustedProxiesOf(desired));
      if (featuresDiffer && keepsConnections) {
        writeFeatures(service, desired.features());
      }
    } finally {
      // Attempt every step even if one map is full, so that neither a dead server nor a too
      // permissive access list stays active.
      try {
        serverUpdater.change(service, desired, now);
      } finally {
        if (featuresDiffer) {
          writeFeatures(service, desired.features());
        }
      }
    }
  }

  private void remove(PlaneService service, int now) {
    service.applied = null;
    serviceRecords.markRemoved(service.index);
    service.removed = true;
    for (Real real : List.copyOf(service.reals.values())) {
      service.reals.remove(real.key);
      reals.moveToTrash(service, real, now);
    }
  }

  /** Returns whether the last table had something left out that would fit into a larger plane. */
  public boolean isOutgrown() {
    return capacity.outgrown();
  }

  /**
   * Adds a server in the removed state, together with its service if necessary, so that connections
   * from a replaced plane or a peer can refer to it. These connections continue if the server is
   * configured later. Does nothing if the maps have no capacity for the server.
   *
   * @param method determines whether the server's replies pass through the director
   * @param now the current time in jiffies
   */
  public void addRemovedServer(
      VirtualServer.Key key, RealKey server, ForwardingMethod method, int now) {
    PlaneService service = services.get(key);
    if (reals.isFull()
        || (service == null && serviceRecords.isFull())
        || !ipv6.prepare(key, server)) {
      return;
    }
    if (service == null) {
      int serviceIndex = serviceRecords.allocate(key);
      service = new PlaneService(serviceIndex, key, Scheduling.of(""), SchedulerKind.LC);
      serviceRecords.markRemoved(serviceIndex);
      service.removed = true;
      services.put(key, service);
      serviceList = null;
    }
    mayHaveRemoved = true;
    boolean hadFullNat = service.fullNat;
    reals.addAsRemoved(service, server, method, now);
    if (service.fullNat && !hadFullNat && maps.hasFullNat()) {
      // This may be the plane's first full-NAT server. Without the programs for full NAT, its
      // replies would go to the kernel's stack.
      maps.programs().enableFullNat();
      refreshFullNatSources();
      featureWriter.enableFullNat();
    }
  }

  /**
   * Returns, for each full-NAT server, how many local ports it has and how many of them are in use.
   */
  public List<DataPlane.LocalPorts> localPorts(
      Function<Set<VirtualServer.Key>, List<DataPlane.ServiceCounters>> counters,
      IntUnaryOperator halfClosed) {
    return LocalPortUsage.compute(services(), forwarding.localAddresses(), counters, halfClosed);
  }

  /**
   * Returns the index of a local address that an imported connection uses, or 0 if the table of
   * local addresses is full. May be called on any thread.
   */
  public int localAddressIndex(InetAddress address) {
    return forwarding.localAddresses().indexOf(address);
  }

  /**
   * Sets the cursor from which a server's next local port is allocated, in order to continue where
   * the replaced plane has stopped.
   */
  public void setPortCursor(int real, int cursor) {
    forwarding.localAddresses().setPortCursor(real, cursor);
  }

  /** Returns whether the plane accepts no further servers that only another director has. */
  public boolean isRemoteQuotaReached() {
    return reals.isRemoteQuotaReached();
  }

  // --- Changes in the environment ---

  /** Reads again which local ports and addresses full NAT may use, if any service uses full NAT. */
  public void refreshFullNatSources() {
    if (services().stream().anyMatch(service -> service.fullNat)) {
      FullNatPortRange availablePorts = FullNatPortRange.ofThisNamespace();
      featureWriter.writePorts(availablePorts);
      forwarding.refreshLocalAddresses(availablePorts);
    }
  }

  /**
   * Updates the shortest timeout that the fast path uses, after the plane's timeouts have changed.
   */
  public void onTimeoutsChanged() {
    featureWriter.writeShortestTimeout(services.values());
  }

  /** Writes the new next hop of a server's or director's address into the maps. */
  public void onHopChanged(InetAddress address) {
    forwarding.onHopChanged(address);
    directors.onHopChanged(address);
  }

  /** Returns the writer for the MAC addresses of the other directors. */
  public DirectorMacWriter directors() {
    return directors;
  }

  /** Rewrites everything that depends on the kernel's IPsec policies. */
  public void onIpsecPoliciesChanged() {
    ipsec.write(services.values(), ServiceTable.empty());
    featureWriter.write();
    forwarding.onIpsecPoliciesChanged();
  }

  /**
   * Adapts the BPF programs to the firewall's address translation; see {@link
   * PlaneFeatureWriter#setFirewallFeatures}.
   */
  public void setFirewallFeatures(FirewallNat translation, boolean queryConntrack) {
    featureWriter.setFirewallFeatures(translation, queryConntrack);
  }

  public IpsecListWriter ipsec() {
    return ipsec;
  }

  public Ipv6ProgramLoader ipv6() {
    return ipv6;
  }

  /** Returns whether the server runs on this host. */
  public boolean isLocal(RealKey server) {
    return forwarding.isLocal(server);
  }

  /** Returns whether this host is itself a NAT server of one of its services. */
  public boolean hasLocalNatServer() {
    return forwarding.hasLocalNatServer();
  }

  /** Turns packet tracing on or off. */
  public void setTracing(boolean on) {
    featureWriter.setTracing(on);
  }

  // --- Housekeeping ---

  /** Frees the memory of replaced schedules. Call it once a second. */
  public void tick() {
    pool.tick();
  }

  /**
   * Frees the removed servers and services to which no connection refers any more.
   *
   * @param entriesOfReal returns, for a server index, the number of entries in the connection
   *     tables
   * @return false if it is certain that no service or server was added or freed since the last call
   */
  public boolean purgeRemoved(IntUnaryOperator entriesOfReal, int now, int jiffiesPerSecond) {
    if (!mayHaveRemoved) {
      return false;
    }
    boolean trashRemains = false;
    for (PlaneService service : services()) {
      reals.purgeTrash(service, entriesOfReal, now, jiffiesPerSecond);
      trashRemains |= !service.trash.isEmpty();
      if (service.removed && service.trash.isEmpty()) {
        purge(service);
      }
    }
    mayHaveRemoved = trashRemains;
    return true;
  }

  private void purge(PlaneService service) {
    accessLists.replaceList(service.index, service.writtenAccess, Access.EVERYBODY);
    writeTrustedProxies(service, Access.EVERYBODY);
    if (service.key.mark() == 0) {
      servicesByEndpoint.remove(Endpoint.of(service.key));
    }
    serviceRecords.free(service.index);
    scheduleWriter.release(service);
    services.remove(service.key);
    serviceList = null;
  }

  public static boolean hasFullNat(ServiceTable.Service service) {
    return service.reals().stream().anyMatch(r -> r.method() == ForwardingMethod.FULLNAT);
  }
}
