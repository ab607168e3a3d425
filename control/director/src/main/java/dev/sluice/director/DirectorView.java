package dev.sluice.director;

import dev.sluice.api.config.DriftAnswer;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.ServerDrain;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.status.FloatingReport;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.SiteReport;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.NatGateways;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.announce.AnnounceReporter;
import dev.sluice.director.catalog.LeavingServers;
import dev.sluice.director.catalog.ServerPauseReason;
import dev.sluice.director.floating.FloatingAddressManager;
import dev.sluice.director.override.ChangeSharingContext;
import dev.sluice.director.override.DrainedDirectorHosts;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.plan.ServiceGroups;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plan.ServiceTableApplyResult;
import dev.sluice.director.readiness.GatedAction;
import dev.sluice.director.readiness.ReadinessHold;
import dev.sluice.director.readiness.ReadinessHoldStatus;
import dev.sluice.director.site.SiteOverviewBuilder;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainedServerUsage;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Read-only queries about the state of a {@link Director}, for the status, metrics, commands and
 * the daemon's stop sequence. Most methods delegate to the part that owns the state.
 *
 * <p>Call the methods only on the director's thread, which is the daemon's core thread. Any thread
 * may keep the results, except for the pools, such as those of {@link #pools}, which are live
 * objects. A <em>pool</em> is the set of real servers of one {@code virtual_server} block, with
 * their health. It backs either one service or all entries of a {@code virtual_server_group}.
 */
public final class DirectorView {
  private final DirectorComponents parts;

  private final LongSupplier stoppingSinceNanos;
  private final Supplier<DirectorSummary> summary;

  DirectorView(
      DirectorComponents parts,
      LongSupplier stoppingSinceNanos,
      Supplier<DirectorSummary> summary) {
    this.parts = parts;
    this.stoppingSinceNanos = stoppingSinceNanos;
    this.summary = summary;
  }

  /** Returns what this director tells its peers about itself. */
  public DirectorSummary summary() {
    return summary.get();
  }

  // --- services ----------------------------------------------------------------------------------

  /** Returns the services that should run, except for those created with ipvsadm. */
  public ServicePlan plan() {
    return parts.sources().plan();
  }

  /** Returns a lookup for the configured names of the running services and their servers. */
  public ServiceNameLookup names() {
    return new ServiceNameLookup(plan());
  }

  /** Returns the service plan as it would be without the runtime overrides. */
  public ServicePlan planWithoutOverrides() {
    return parts.sources().withoutOverrides();
  }

  /** Returns the runtime overrides: the changes made by commands, such as drains and weights. */
  public RuntimeOverrides overrides() {
    return parts.sources().overrides();
  }

  /**
   * Returns the scope of new runtime overrides: whether they are shared with the peers, and for
   * which site.
   */
  public ChangeSharingContext changeScope() {
    return parts.sharedOverrides().scope();
  }

  /** Returns the generation, which rises with each accepted configuration or change of services. */
  public long generation() {
    return parts.changes().generation();
  }

  /**
   * Returns the revision of the configuration files, which says which runs of {@code apply --all}
   * they include, and the peers' revisions that this director has missed.
   */
  public KnownRevisions revisions() {
    return parts.revisions().known();
  }

  /**
   * Returns all pools in configuration order. The pools are live objects, and must not be used on
   * another thread.
   */
  public Collection<ServicePool> pools() {
    return parts.catalog().all();
  }

  /** Returns the pool with this key, or null if there is none. */
  public @Nullable ServicePool pool(VirtualServer.Key key) {
    return parts.catalog().pool(key);
  }

  /** Returns the active configuration, including the addresses of Kubernetes Services. */
  public Configuration configuration() {
    return parts.sources().kubernetes().configuration();
  }

  /**
   * Returns the services that a pool backs: the pool's own service, or the entries of its group.
   */
  public List<VirtualServer.Key> members(VirtualServer.Key pool) {
    return groups().members(pool);
  }

  /** Returns the address and port that a pool's server has in one of the pool's services. */
  public RealKey serverForMember(VirtualServer.Key pool, VirtualServer.Key member, RealKey server) {
    return groups().serverEndpoint(pool, member, server);
  }

  private ServiceGroups groups() {
    return parts.catalog().plan().groups();
  }

  /** Returns the services in the table that were created with ipvsadm. */
  public List<ServiceTable.Service> manualServices() {
    return parts.catalog().manualServices();
  }

  /**
   * Returns the pool of a service, which may be an entry of a group, or null if the service has no
   * pool.
   */
  public @Nullable ServicePool poolOf(VirtualServer.Key service) {
    return parts.catalog().poolOf(service);
  }

  /** Returns whether the active configuration contains this service. */
  public boolean isConfigured(VirtualServer.Key key) {
    return parts.catalog().isConfigured(key);
  }

  /**
   * Returns whether the configuration gives the service this server, whether or not the server is
   * healthy.
   */
  public boolean hasServer(VirtualServer.Key service, RealKey server) {
    ServicePool pool = parts.catalog().poolOf(service);
    return pool != null && groups().hasServer(pool, service, server);
  }

  /** Returns the servers that have left a pool, and only finish their connections. */
  public List<LeavingServers.Server> leavingServers(VirtualServer.Key pool) {
    return List.copyOf(parts.catalog().leaving().of(pool));
  }

  /**
   * Returns whether the service does not exist here or does not have this server. Services created
   * with ipvsadm are considered, too.
   */
  public boolean lacksServer(VirtualServer.Key service, RealKey server) {
    return parts.catalog().lacksServer(service, server);
  }

  /**
   * Returns whether this server of a service is missing here by design, because it is meant only
   * for the peer's site (data center).
   */
  public boolean isOtherSiteServer(InetAddress peer, VirtualServer.Key service, RealKey server) {
    return parts.sites().isOtherSiteServer(peer, service, server);
  }

  /**
   * Returns the servers of a service that are down but still get clients because of {@code
   * fail_open}.
   */
  public Set<RealKey> failOpenServers(VirtualServer.Key service) {
    ServicePool pool = parts.catalog().poolOf(service);
    return pool == null ? Set.of() : groups().failedOpen(pool, service);
  }

  /** Returns the servers of a service whose BFD session is down, each with the reason. */
  public Map<RealKey, Diagnosis> bfdDownServers(VirtualServer service) {
    return parts.services().serversDownByBfd(service);
  }

  /**
   * Returns the servers of a pool that get no new clients for the moment because several handshakes
   * have failed there ({@code redispatch}) or they lack the VIP, each with the reason.
   */
  public Map<RealKey, ServerPauseReason> pausedServers(VirtualServer.Key pool) {
    return parts.catalog().paused(pool);
  }

  /** Returns the servers that are paused because they do not accept the VIP, with the reasons. */
  public Map<ServerWithoutVip, ServerPauseReason> serversWithoutVip() {
    return parts.vipProber().serversWithoutVip();
  }

  /**
   * Returns the number of connections that {@code redispatch} has moved to other servers because
   * their handshake failed at this server.
   */
  public long redispatchedCount(VirtualServer.Key service, RealKey server) {
    return parts.redispatches().total(service, server);
  }

  /** Returns whether {@code passive_check} keeps new clients of a service away from this server. */
  public boolean isExcludedByPassiveCheck(VirtualServer.Key service, RealKey server) {
    return parts.catalog().isEjected(service, server);
  }

  /**
   * Returns whether this server gets no clients because it sends their packets back to the
   * director.
   */
  public boolean isLooping(VirtualServer.Key service, RealKey server) {
    return parts.catalog().isLooping(service, server);
  }

  /**
   * Returns whether {@link #isExcludedByPassiveCheck} or {@link #isLooping} is true for any server
   * of the service.
   */
  public boolean hasExcludedServers(VirtualServer.Key service) {
    return parts.catalog().hasExcludedServers(service);
  }

  /**
   * Returns the progress of a server's drain, or null if no operator has taken the server out of
   * service.
   */
  public @Nullable ServerDrain serverDrain(VirtualServer.Key pool, RealKey server) {
    ServerDrain drain = parts.serverDrains().drainStatus(pool, server);
    return drain == null
        ? null
        : drain.on(DrainedDirectorHosts.ofServer(configuration(), server.address()));
  }

  /**
   * Returns the response to an operator who waits until servers are drained or back in service.
   * {@link DirectorInput.ServersAwaited} must have registered the servers.
   */
  public ServerWaitAnswer serverWaitStatus(
      ServerWait.Until until, List<DrainedServerUsage.ServerId> servers) {
    return parts.serverDrains().buildWaitResponse(until, servers, changeScope().shared());
  }

  /** Returns whether the clients have left a drained site, as a response to a waiting operator. */
  public ServerWaitAnswer siteWaitStatus(String site) {
    return parts.siteClients().buildWaitResponse(site);
  }

  /** Returns whether the clients have left this director, as a response to a waiting operator. */
  public ServerWaitAnswer directorWaitStatus() {
    return parts.arrivals().buildWaitResponse();
  }

  /** Returns the time at which an operator drained this director, or null if it is not drained. */
  public @Nullable Instant drainedSince() {
    return parts.drainStatus().drainedSince();
  }

  /** Returns the drained sites by name, each with the time of its drain. */
  public Map<String, Instant> drainedSites() {
    Map<String, Instant> sites = new TreeMap<>();
    parts
        .drains()
        .siteCommands()
        .bySite()
        .forEach((name, command) -> {
          if (command.drained()) {
            sites.put(name, Instant.ofEpochMilli(command.millis()));
          }
        });
    return sites;
  }

  /** Returns the rules that assign firewall marks to packets. */
  public List<ServiceTable.MarkRule> markRules() {
    return parts.catalog().plan().rules();
  }

  // --- the plane ---------------------------------------------------------------------------------

  /** Returns the service table that was last given to the data plane. */
  public ServiceTable activeTable() {
    return parts.services().activeTable();
  }

  /**
   * Returns the {@link #activeTable active table}. Without a data plane, returns the table that a
   * data plane would get.
   */
  public ServiceTable effectiveTable() {
    return parts.services().table();
  }

  /** Returns whether the data plane has yet to get the table for the current pools. */
  public boolean isTablePending() {
    return parts.services().isTablePending();
  }

  /** Returns the result of applying the last change of services to the data plane. */
  public ServiceTableApplyResult tableResult() {
    return parts.services().result();
  }

  /**
   * Returns why the data plane lacks part of the table, or an empty string if it has the complete
   * table.
   */
  public String planeFault() {
    return parts.plane().faults();
  }

  /** Returns whether a part of the table is missing because the data plane could not grow. */
  public boolean planeFailedToGrow() {
    return parts.plane().hasFailedToGrow();
  }

  /** Returns how many changes of the table have needed a larger data plane. */
  public long changesAwaitingGrowth() {
    return parts.plane().changesAwaitingGrowth();
  }

  /**
   * Returns why the last attempt to load the data plane failed. The string is empty if the attempt
   * succeeded or no data plane is wanted.
   */
  public String planeLoadFailure() {
    Diagnosis failure = parts.loader().failure();
    return failure == null ? "" : failure.sentence();
  }

  /** Returns why the data plane does not forward, or null if it forwards. */
  public @Nullable String notForwardingReason() {
    return parts.plane().notForwardingReason();
  }

  /** Returns why this director cannot forward a service, or null if it can. */
  public @Nullable String unforwardedReason(VirtualServer.Key service) {
    // With --plane none, another program may do the forwarding.
    return parts.loader().isWanted() ? parts.plane().unforwardedReason(service) : null;
  }

  /**
   * Returns the hold (a reason for not being ready) that makes a service unhealthy for {@code
   * /healthz}, or null if there is none.
   */
  public @Nullable ReadinessHold healthHold(VirtualServer.Key service) {
    return parts.readiness().holdsOf(service).stream()
        .filter(hold -> hold.blocks(GatedAction.HEALTH))
        .filter(hold -> hold != ReadinessHold.PLANE || parts.loader().isWanted())
        .findFirst()
        .orElse(null);
  }

  // --- addresses ---------------------------------------------------------------------------------

  /** Returns whether the clients of this service come to this director, and why. */
  public Serving serving(VirtualServer.Key service) {
    return parts.addresses().serving(service);
  }

  /** Returns the addresses of all services. */
  public Set<InetAddress> virtualAddresses() {
    return parts.addresses().serviceAddresses();
  }

  /**
   * Returns the VIPs that are currently assigned to an interface of this host other than the
   * loopback.
   */
  public Set<InetAddress> ownedAddresses() {
    return parts.addresses().ownedAddresses();
  }

  /**
   * Returns the service addresses that no client can reach here, because neither a VRRP instance
   * nor the host has them.
   */
  public List<InetAddress> unreachableAddresses() {
    return parts.loader().isOpen() ? parts.addresses().unreachableAddresses() : List.of();
  }

  /** Returns whether an interface of this host other than the loopback has this address. */
  public boolean isOwned(InetAddress address) {
    return parts.addresses().isOwned(address);
  }

  /** Returns the VRRP addresses that NAT servers need as their gateways. */
  public NatGateways natGateways() {
    return parts.addresses().natGateways();
  }

  /** Returns the names of the VRRP instances that are configured with an address. */
  public Set<String> instancesOf(InetAddress address) {
    return parts.addresses().owners().of(address);
  }

  /** Returns the active holds that block an action, such as preempting, for an address. */
  public List<ReadinessHoldStatus> holds(InetAddress address, GatedAction action) {
    return parts.readiness().activeHolds(address, action);
  }

  /**
   * Returns the state of the addresses that are announced to routers, or null if the configuration
   * announces none.
   */
  public @Nullable AnnounceReporter announceReporter() {
    return parts.announcements().reporter();
  }

  /**
   * Returns the state of the floating addresses, which a cloud provider moves between hosts through
   * its API.
   */
  public List<FloatingReport> floating() {
    return parts.floating().reports();
  }

  /**
   * Returns whether this director or a peer has a {@code floating_address} block for an address.
   */
  public boolean isFloating(InetAddress address) {
    return parts.drift().floating().addresses().contains(address)
        || parts.peers().all().stream()
            .anyMatch(peer -> FloatingAddressManager.addressesOf(peer).contains(address));
  }

  /** Returns the state of this director's site, or null if no site is configured. */
  public @Nullable SiteReport site() {
    return parts.sites().report();
  }

  /** Returns all other directors that this one knows of. */
  public List<SiteOverviewBuilder.OtherDirector> otherDirectors() {
    return parts.sites().otherDirectors();
  }

  // --- the director ------------------------------------------------------------------------------

  /**
   * Returns whether the start is complete, so that a rolling restart may go on to the next
   * director.
   */
  public boolean isReady() {
    return parts.readiness().isReady();
  }

  /** Returns whether a service comes from Kubernetes. */
  public boolean isFromKubernetes(VirtualServer.Key service) {
    return parts.sources().kubernetes().containsService(service);
  }

  /** Returns whether this is the director that allocates addresses to Kubernetes Services. */
  public boolean allocatesAddresses() {
    return parts.kubernetes().isAllocator();
  }

  /** Returns whether VIPs are moving to or from this director, or have just moved. */
  public boolean isHandingOver() {
    return parts.handover().isHandingOver()
        || parts.announcements().isJoining()
        || !parts.dualMaster().lostAddresses().isEmpty()
        || parts.floating().mayStillGetClients();
  }

  /**
   * Returns whether the wait for peers and providers that follows {@link
   * DirectorInput.StopRequested} is over.
   */
  public boolean mayStop() {
    return parts.stopRules().mayStop();
  }

  /**
   * Returns how long stopping masters wait for a successor, or zero if the stop is not a handover.
   * The value is valid once {@link #mayStop} is true.
   */
  public Duration successorWait() {
    return parts.stopRules().successorTimeout();
  }

  /**
   * Returns whether the peers have received the last connections after {@link
   * DirectorInput.Stopping}. That includes the connections that sync normally withholds because the
   * peers' {@code maglev} tables choose the same server.
   */
  public boolean hasSyncedAllConnections() {
    return parts.stopRules().isFinalSyncDone()
        && parts
            .maglevSync()
            .areWithheldConnectionsSynced(
                SyncSnapshot.Peer::outbound, stoppingSinceNanos.getAsLong(), true);
  }

  /**
   * Returns the services that have differed from a peer's for a while, or null if the services
   * cannot be compared.
   */
  public @Nullable List<String> driftedServices(InetAddress peer) {
    return parts.drift().driftedServices(peer);
  }

  /**
   * Returns whether the peers have responded to the {@link DirectorInput.CompareServices} request
   * with this ID.
   */
  public boolean havePeersResponded(long requestId) {
    return parts.drift().haveAllResponded(requestId);
  }

  /**
   * Returns how the peers' services differ from ours, according to their responses to the request
   * with this ID.
   */
  public DriftAnswer differences(long requestId) {
    return parts.drift().differences(requestId);
  }

  /** Returns the last reported states of the VRRP instances. */
  public List<VrrpStatus.Instance> instances() {
    return parts.instances().all();
  }

  /**
   * Returns the label of a peer that stays MASTER of a virtual router of which this director is
   * MASTER too, by the name of the local instance.
   */
  public Map<String, String> otherMasters() {
    return parts.dualMaster().otherMasters();
  }

  /** Returns whether the clients of any service come to this director. */
  public boolean hasClients() {
    return new DirectorProblemCollector(parts).locallyServedServices().findAny().isPresent();
  }

  /** Returns the problems that the director knows of, in no particular order. */
  public List<Problem> problems() {
    return new DirectorProblemCollector(parts).collect(unreachableAddresses());
  }
}
