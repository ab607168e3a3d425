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
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.catalog.Pause;
import dev.sluice.director.override.ChangeScope;
import dev.sluice.director.override.DrainedMachines;
import dev.sluice.director.override.Overrides;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.plan.ServiceGroups;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plan.TableResult;
import dev.sluice.director.readiness.Held;
import dev.sluice.director.readiness.Hold;
import dev.sluice.director.readiness.Purpose;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.ServerUse;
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
import org.jspecify.annotations.Nullable;

/**
 * What a director knows, for those who report it. To be asked on the director's thread; the answers
 * are values that any thread may keep, but for {@link #all}.
 */
public final class DirectorView {
  private final Parts parts;

  private final LongSupplier stoppingSince;

  DirectorView(Parts parts, LongSupplier stoppingSince) {
    this.parts = parts;

    this.stoppingSince = stoppingSince;
  }

  // --- services ----------------------------------------------------------------------------------

  /** The services that are to run, but for those of ipvsadm. */
  public ServicePlan plan() {
    return parts.sources().plan();
  }

  /** The names of the services that run, and of their servers. */
  public NameLookup names() {
    return new NameLookup(plan());
  }

  /** The plan without the runtime overrides. */
  public ServicePlan planWithoutOverrides() {
    return parts.sources().withoutOverrides();
  }

  /** The runtime overrides. */
  public Overrides overrides() {
    return parts.sources().overrides();
  }

  /** Where changes of them go. */
  public ChangeScope changeScope() {
    return parts.shared().scope();
  }

  /** Counts accepted configurations and changes of services. */
  public long generation() {
    return parts.changes().generation();
  }

  /** The revision of the configuration files, and those that this director has missed. */
  public KnownRevisions revisions() {
    return parts.revisions().known();
  }

  /** The pools, in the order of the configuration. */
  public Collection<ServicePool> all() {
    return parts.catalog().all();
  }

  /** The pool with this key; null: there is none. */
  public @Nullable ServicePool pool(VirtualServer.Key key) {
    return parts.catalog().pool(key);
  }

  /** The running configuration, with the addresses of Kubernetes. */
  public Configuration configuration() {
    return parts.sources().cluster().configuration();
  }

  /** The services of a pool: itself, or the entries of its group. */
  public List<VirtualServer.Key> members(VirtualServer.Key pool) {
    return groups().members(pool);
  }

  /** The address and port of a pool's server for one of its services. */
  public RealKey place(VirtualServer.Key pool, VirtualServer.Key member, RealKey server) {
    return groups().place(pool, member, server);
  }

  private ServiceGroups groups() {
    return parts.catalog().plan().groups();
  }

  /** The services of ipvsadm that are in the table. */
  public List<ServiceTable.Service> byHand() {
    return parts.catalog().manual();
  }

  /** The pool of a service, which may be an entry of a group; null: it has none. */
  public @Nullable ServicePool poolOf(VirtualServer.Key service) {
    return parts.catalog().poolOf(service);
  }

  /** Whether the running configuration has this service. */
  public boolean configured(VirtualServer.Key key) {
    return parts.catalog().isConfigured(key);
  }

  /** Whether the configuration has this server of a service, alive or not. */
  public boolean has(VirtualServer.Key service, RealKey server) {
    ServicePool pool = parts.catalog().poolOf(service);
    return pool != null && groups().has(pool, service, server);
  }

  /** Whether a service does not exist here or lacks this server; those of ipvsadm count, too. */
  public boolean lacks(VirtualServer.Key service, RealKey server) {
    return parts.catalog().lacks(service, server);
  }

  /** Whether only the site of a peer is meant to have this server of a service. */
  public boolean isForeign(InetAddress peer, VirtualServer.Key service, RealKey server) {
    return parts.sites().isForeign(peer, service, server);
  }

  /** The servers of a service that are down, and get clients by {@code fail_open}. */
  public Set<RealKey> failedOpen(VirtualServer.Key service) {
    ServicePool pool = parts.catalog().poolOf(service);
    return pool == null ? Set.of() : groups().failedOpen(pool, service);
  }

  /** A service's servers whose BFD session is down, with the reason. */
  public Map<RealKey, Diagnosis> lostToBfd(VirtualServer service) {
    return parts.services().lostToBfd(service);
  }

  /** The servers of a pool that {@code redispatch} has paused, with the reasons. */
  public Map<RealKey, Pause> paused(VirtualServer.Key pool) {
    return parts.catalog().paused(pool);
  }

  /** The connections that {@code redispatch} has moved away from a server. */
  public long redispatched(VirtualServer.Key service, RealKey server) {
    return parts.redispatches().total(service, server);
  }

  /** Whether {@code passive_check} keeps new clients of a service from this server. */
  public boolean silent(VirtualServer.Key service, RealKey server) {
    return parts.catalog().isSilent(service, server);
  }

  /** Whether this server gets no clients, because it sends their packets back. */
  public boolean returning(VirtualServer.Key service, RealKey server) {
    return parts.catalog().isLooping(service, server);
  }

  /** Whether one of the two is true of some server of a service. */
  public boolean keepsClients(VirtualServer.Key service) {
    return parts.catalog().keepsClients(service);
  }

  /** How far the drain of a pool's server is; null: no operator has taken it out. */
  public @Nullable ServerDrain drain(VirtualServer.Key pool, RealKey server) {
    ServerDrain drain = parts.servers().drain(pool, server);
    return drain == null
        ? null
        : drain.on(DrainedMachines.ofServer(configuration(), server.address()));
  }

  /** How far servers are that an operator waits for, after {@link Input.Watched}. */
  public ServerWaitAnswer awaited(ServerWait.Until until, List<ServerUse.ServerId> servers) {
    return parts.servers().answer(until, servers, changeScope().shared());
  }

  /** Whether the clients have left a drained site. */
  public ServerWaitAnswer awaitedSite(String site) {
    return parts.siteClients().answer(site);
  }

  /** Since when an operator drains this director; null: nobody does. */
  public @Nullable Instant drainedSince() {
    return parts.standing().drainedSince();
  }

  /** The sites that are drained, and since when. */
  public Map<String, Instant> drainedSites() {
    Map<String, Instant> sites = new TreeMap<>();
    parts
        .drains()
        .orders()
        .bySite()
        .forEach((name, order) -> {
          if (order.drained()) {
            sites.put(name, Instant.ofEpochMilli(order.millis()));
          }
        });
    return sites;
  }

  /** The rules that say which packets have a firewall mark. */
  public List<ServiceTable.MarkRule> markRules() {
    return parts.catalog().plan().rules();
  }

  // --- the plane ---------------------------------------------------------------------------------

  /** The plane's last table. */
  public ServiceTable inForce() {
    return parts.services().inForce();
  }

  /** The same; without a plane the one that it would get. */
  public ServiceTable given() {
    return parts.services().table();
  }

  /** What the plane made of the last change of services. */
  public TableResult tableResult() {
    return parts.services().result();
  }

  /** Why the plane does not have the whole table; empty: it does. */
  public String planeFault() {
    return parts.plane().faults();
  }

  /** Why the plane could not be loaded the last time; empty: it was, or none is wanted. */
  public String planeFailure() {
    Diagnosis failure = parts.loader().failure();
    return failure == null ? "" : failure.sentence();
  }

  /** Why the plane does not forward; null: it does. */
  public @Nullable String planeNote() {
    return parts.plane().note();
  }

  /** Why this director cannot forward a service; null: it can. */
  public @Nullable String unforwarded(VirtualServer.Key service) {
    // With --plane none something else may forward.
    return parts.loader().isWanted() ? parts.plane().unforwarded(service) : null;
  }

  /** What keeps {@code /healthz} from counting a service; null: nothing does. */
  public @Nullable Hold healthHold(VirtualServer.Key service) {
    return parts.readiness().of(service).stream()
        .filter(hold -> hold.counts(Purpose.HEALTH))
        .filter(hold -> hold != Hold.PLANE || parts.loader().isWanted())
        .findFirst()
        .orElse(null);
  }

  // --- addresses ---------------------------------------------------------------------------------

  /** Whether clients of this service come to this director, and why. */
  public Serving serving(VirtualServer.Key service) {
    return parts.addresses().serving(service);
  }

  /** The addresses of all services. */
  public Set<InetAddress> virtualAddresses() {
    return parts.addresses().virtual();
  }

  /** The virtual addresses that this machine holds. */
  public Set<InetAddress> held() {
    return parts.addresses().held();
  }

  /** Addresses of services that no client can reach here: neither VRRP nor the machine has them. */
  public List<InetAddress> missing() {
    return parts.loader().isOpen() ? parts.addresses().missing() : List.of();
  }

  /** The VRRP instances that have an address. */
  public Set<String> instancesOf(InetAddress address) {
    return parts.addresses().owners().of(address);
  }

  /** The holds that keep this director from something at an address. */
  public List<Held> holds(InetAddress address, Purpose purpose) {
    return parts.readiness().active(address, purpose);
  }

  /** The announced addresses; null: the configuration has none. */
  public @Nullable AnnounceReports announced() {
    return parts.announcements().reports();
  }

  /** The floating addresses. */
  public List<FloatingReport> floating() {
    return parts.floating().reports();
  }

  /** The site; null: the configuration has none. */
  public @Nullable SiteReport site() {
    return parts.sites().report();
  }

  // --- the director ------------------------------------------------------------------------------

  /** Whether the start is complete, so that the next director can be restarted. */
  public boolean isReady() {
    return parts.readiness().isReady();
  }

  /** Whether a service comes from Kubernetes. */
  public boolean isFromCluster(VirtualServer.Key service) {
    return parts.sources().cluster().has(service);
  }

  /** Whether this is the director that gives addresses to the Services of Kubernetes. */
  public boolean allocatesAddresses() {
    return parts.kubernetes().allocates();
  }

  /** Whether addresses leave this director or come to it, or have a moment ago. */
  public boolean isHandingOver() {
    return parts.handover().handsOver()
        || parts.announcements().isJoining()
        || !parts.contest().lost().isEmpty()
        || parts.floating().isLeaving();
  }

  /** After {@link Input.StopRequested}: whether the wait for peers and providers is over. */
  public boolean mayStop() {
    return parts.stop().mayStop();
  }

  /** From then on: how long masters that end wait for a successor; zero: it is no handover. */
  public Duration successorWait() {
    return parts.stop().successorWait();
  }

  /** After {@link Input.Stopping}: whether the peers have the withheld and the last connections. */
  public boolean hasSharedAll() {
    return parts.stop().hasSentAll()
        && parts.tables().areShared(SyncSnapshot.Peer::giving, stoppingSince.getAsLong());
  }

  /** The services that have differed from a peer's for a while; null: they cannot be compared. */
  public @Nullable List<String> drifted(InetAddress peer) {
    return parts.drift().drifted(peer);
  }

  /** Whether the peers have answered the {@link Input.CompareServices} with this number. */
  public boolean haveAnswered(long question) {
    return parts.drift().isAnswered(question);
  }

  /** The differences to the peers, by their answers to it. */
  public DriftAnswer differences(long question) {
    return parts.drift().differences(question);
  }

  /** The VRRP instances, as they were heard of last. */
  public List<VrrpStatus.Instance> instances() {
    return parts.instances().all();
  }

  /** Whether the clients of any service come to this director. */
  public boolean hasClients() {
    return new DirectorProblems(parts).servedHere().findAny().isPresent();
  }

  /** The problems that the director knows of, in no order. */
  public List<Problem> problems() {
    return new DirectorProblems(parts).all(missing());
  }
}
