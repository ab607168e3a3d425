package dev.sluice.director.readiness;

import dev.sluice.announce.AnnounceCondition;
import dev.sluice.announce.AnnounceCondition.Effect;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceReconciler;
import dev.sluice.director.cluster.KubernetesRoleCoordinator;
import dev.sluice.director.cluster.PeerServingAbility;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.HostFault;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.pool.LocalSiteServers;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates whether this director is ready to serve each VIP, and why not. A reason for not being
 * ready is a {@link ReadinessHold}. Each hold blocks certain actions ({@link GatedAction}), such as
 * preempting a VRRP master, announcing a route or responding to {@code /healthz} with 200.
 *
 * <p>An address is <em>unforwarded</em> if one of its services has one of these holds: the data
 * plane is missing or not attached ({@code PLANE}), it has not loaded the service ({@code TABLE}),
 * or a <em>host fault</em> such as disabled IP forwarding blocks the traffic ({@code MACHINE}).
 * Other holds are a lost quorum of healthy servers, a drain, and the <em>timed holds</em>, which
 * wait for at most {@code sync_wait} for the peers' data or for new check results.
 *
 * <p>This class only derives the holds from the other parts of the director, and triggers no action
 * itself. VRRP gets them through {@link #vrrpHolds}; the route announcements, the site's health and
 * the reports query them by address or service. Callers cache their results until the cache key
 * {@link #basis} changes. The class runs on the core thread.
 */
public final class ReadinessEvaluator {
  private final VipOwnershipTable addresses;
  private final ServiceCatalog catalog;
  private final ServiceReconciler services;
  private final PlaneLoader loader;
  private final PlaneState plane;
  private final PeerTracker peers;
  private final TimedReadinessHolds timedHolds;
  private final OperatorDrains drains;
  private final KubernetesRoleCoordinator kubernetes;
  private boolean quorumOfAll;

  private long servicesVersion = -1;
  private Map<InetAddress, String> kubernetesIneligible = Map.of();
  private Map<InetAddress, String> unforwardedAddresses = Map.of();

  /**
   * The remedy for each address that is unforwarded because of a host fault ({@link
   * ReadinessHold#MACHINE}), while the data plane itself works.
   */
  private final Map<InetAddress, String> hostFaultRemedies = new HashMap<>();

  private Map<InetAddress, Diagnosis> deadGateways = Map.of();

  public ReadinessEvaluator(
      VipOwnershipTable addresses,
      ServiceCatalog catalog,
      ServiceReconciler services,
      PlaneLoader loader,
      PlaneState plane,
      PeerTracker peers,
      TimedReadinessHolds timedHolds,
      OperatorDrains drains,
      KubernetesRoleCoordinator kubernetes) {
    this.addresses = addresses;
    this.catalog = catalog;
    this.services = services;
    this.loader = loader;
    this.plane = plane;
    this.peers = peers;
    this.timedHolds = timedHolds;
    this.drains = drains;
    this.kubernetes = kubernetes;
  }

  public void configure(Configuration configuration) {
    quorumOfAll = configuration.announce() != null && configuration.announce().quorumOfAll();
  }

  /** Returns whether every service of an address needs its quorum ({@code quorum_of all}). */
  public boolean needsAllQuorums() {
    return quorumOfAll;
  }

  /**
   * A cache key made of all inputs from which the holds are derived. While it stays equal, so do
   * the holds.
   *
   * @param active the timed holds that have not expired
   * @param withCause the timed holds whose awaited data has not arrived, even if {@code sync_wait}
   *     has expired
   * @param drain the reason for a drain, or null if there is none
   * @param faultyOnAllDirectors the addresses with a host fault that no peer can forward either
   */
  public record Basis(
      long servicesVersion,
      Set<ReadinessHold> active,
      Set<ReadinessHold> withCause,
      @Nullable String drain,
      Set<InetAddress> faultyOnAllDirectors,
      OtherSites otherSites) {}

  /** Returns the current cache key. */
  public Basis basis() {
    return new Basis(
        services.version(),
        timedHolds.active(),
        Set.copyOf(timedHolds.withCause()),
        drains.reason(),
        faultyOnAllDirectors(),
        otherSites());
  }

  /** Returns what the peers offer the clients while a site or a director is drained. */
  public OtherSites otherSites() {
    boolean isStarting = timedHolds.active().contains(ReadinessHold.SITE_ORDERS);
    return OtherSites.of(drains.siteName(), drains.siteCommands(), peers, isStarting);
  }

  /** Returns the active holds that block an action for an address. */
  public List<ReadinessHoldStatus> activeHolds(InetAddress address, GatedAction action) {
    return holdsOf(List.of(address), action).getOrDefault(address, List.of()).stream()
        .filter(ReadinessHoldStatus::isActive)
        .toList();
  }

  /**
   * Returns for each address the status of the holds that apply to an action, including those that
   * are not active.
   */
  public Map<InetAddress, List<ReadinessHoldStatus>> holdsOf(
      Collection<InetAddress> vips, GatedAction action) {
    Map<InetAddress, List<ReadinessHoldStatus>> all = new HashMap<>();
    OtherSites others = otherSites();
    finder()
        .servicesByAddress(vips, catalog.all(), services.table().services())
        .forEach((address, addressServices) ->
            all.put(
                address,
                holdsOf(address, addressServices, others).stream()
                    .filter(h -> h.hold().blocks(action))
                    .toList()));
    return all;
  }

  /**
   * Returns the active holds of one service. Only the data plane, host faults and the service's
   * quorum are considered.
   */
  public List<ReadinessHold> holdsOf(VirtualServer.Key service) {
    List<ReadinessHold> all = new ArrayList<>();
    if (plane.unforwardedReason(service) != null) {
      boolean attached = loader.isOpen() && plane.unattachedReason(service.address()) == null;
      all.add(
          !attached
              ? ReadinessHold.PLANE
              : plane.fatalHostFault(service) == null
                  ? ReadinessHold.TABLE
                  : ReadinessHold.MACHINE);
    }
    ServicePool pool = catalog.poolOf(service);
    if (pool != null && !VipServiceFinder.isQuorate(pool)) {
      all.add(ReadinessHold.QUORUM);
    }
    return all;
  }

  /** Returns a finder for the current services of an address. */
  public VipServiceFinder finder() {
    return new VipServiceFinder(catalog.plan()::members, catalog.plan().rules(), plane::isLoaded);
  }

  private List<ReadinessHoldStatus> holdsOf(
      InetAddress address,
      List<VipReadinessConditions.Service> addressServices,
      OtherSites others) {
    boolean announced = addresses.owners().announced().contains(address);
    // The class is the last one, because the peers that would get the clients may fail as well.
    List<ReadinessHoldStatus> provedFault =
        Stream.concat(
                Stream.ofNullable(plane.networkFaults().get(address)),
                addressServices.stream().flatMap(s -> Stream.ofNullable(plane.pathFault(s.key()))))
            .limit(1)
            .map(fault ->
                new AnnounceCondition("path", Effect.EXHAUSTED, fault.fact(), fault.remedy()))
            .map(condition -> new ReadinessHoldStatus(ReadinessHold.MACHINE, condition))
            .toList();
    if (addressServices.isEmpty() && !announced) {
      return provedFault;
    }
    // The placement lists the interfaces to which the data plane is attached. It is null if there
    // is no data plane.
    DataPlane.Status placement = plane.placement();
    if (placement == null) {
      Effect effect = loader.isFirstLoadPending() ? Effect.PENDING : Effect.FAILED;
      Diagnosis reason = plane.diagnosis();
      if (reason == null) {
        reason =
            Diagnosis.of(
                Objects.requireNonNullElse(
                    plane.notForwardingReason(), "the plane is being loaded"));
      }
      return List.of(
          new ReadinessHoldStatus(
              ReadinessHold.PLANE,
              new AnnounceCondition("plane", effect, reason.fact(), reason.advice())));
    }
    ServiceNameLookup names = catalog.names();
    List<ReadinessHoldStatus> all = new ArrayList<>();
    all.add(
        new ReadinessHoldStatus(
            ReadinessHold.PLANE,
            announced ? VipReadinessConditions.plane(placement) : plane(address)));
    all.add(
        new ReadinessHoldStatus(
            ReadinessHold.TABLE,
            VipReadinessConditions.table(addressServices, plane.tableRejection(), names)));
    all.addAll(provedFault);
    addressServices.stream()
        .filter(_ -> provedFault.isEmpty())
        .flatMap(service -> Stream.ofNullable(plane.fatalHostFault(service.key())))
        .findFirst()
        .map(reason ->
            new AnnounceCondition("machine", Effect.DEGRADED, reason.fact(), reason.remedy()))
        .ifPresent(condition -> all.add(new ReadinessHoldStatus(ReadinessHold.MACHINE, condition)));
    AnnounceCondition quorum = VipReadinessConditions.quorum(addressServices, quorumOfAll, names);
    all.add(
        new ReadinessHoldStatus(
            quorum.effect() == Effect.PENDING ? ReadinessHold.FIRST_CHECK : ReadinessHold.QUORUM,
            quorum));
    String site = drains.siteName();
    if (site != null) {
      all.add(
          new ReadinessHoldStatus(
              ReadinessHold.SITE_QUORUM,
              SiteReadinessConditions.quorum(
                  site, localSiteServers(addressServices), quorumOfAll, names)));
      addTimedHold(
          all,
          ReadinessHold.SITE_ORDERS,
          "the peers have not reported yet whether the site is drained");
    }
    if (waivesShortage(address, addressServices, others)) {
      all.replaceAll(SiteReadinessConditions::waiveShortage);
    }
    all.add(new ReadinessHoldStatus(ReadinessHold.CONNECTIONS, timedHolds.syncCondition()));
    addTimedHold(all, ReadinessHold.CHANGES, "waiting for the peers' runtime overrides");
    addTimedHold(all, ReadinessHold.RECHECK, "servers that are down are being checked again");
    String drain = drains.reason();
    if (drain != null) {
      all.add(
          new ReadinessHoldStatus(
              ReadinessHold.DRAIN, new AnnounceCondition("drain", Effect.DEGRADED, drain)));
    }
    return all;
  }

  /**
   * Returns the addresses that keep their clients even if they are short of servers, because the
   * clients could only go to a drained site or director. Routes follow the same rule.
   */
  public Set<InetAddress> withWaivedShortage(Collection<InetAddress> vips) {
    OtherSites others = otherSites();
    if (!others.anyRouteDrained()) {
      return Set.of();
    }
    return finder()
        .servicesByAddress(vips, catalog.all(), services.table().services())
        .entrySet()
        .stream()
        .filter(entry -> waivesShortage(entry.getKey(), entry.getValue(), others))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private boolean waivesShortage(
      InetAddress address, List<VipReadinessConditions.Service> own, OtherSites others) {
    return others.areOnlyDrainedOnesLeft(address, addresses.owners().announced().contains(address))
        && VipReadinessConditions.hasServerLeft(own, quorumOfAll);
  }

  private AnnounceCondition plane(InetAddress address) {
    String reason = plane.unattachedReason(address);
    return reason == null
        ? new AnnounceCondition("plane", Effect.MET, "the plane is attached")
        : new AnnounceCondition("plane", Effect.FAILED, reason);
  }

  private Map<VirtualServer.Key, LocalSiteServers> localSiteServers(
      List<VipReadinessConditions.Service> addressServices) {
    Map<VirtualServer.Key, LocalSiteServers> serversByService = new LinkedHashMap<>();
    for (VipReadinessConditions.Service service : addressServices) {
      ServicePool pool = catalog.poolOf(service.key());
      LocalSiteServers servers = pool == null ? null : pool.localSiteServers();
      if (servers != null) {
        serversByService.put(service.key(), servers);
      }
    }
    return serversByService;
  }

  private void addTimedHold(List<ReadinessHoldStatus> holds, ReadinessHold hold, String text) {
    if (timedHolds.active().contains(hold)) {
      String name = hold.name().toLowerCase(Locale.ROOT);
      holds.add(
          new ReadinessHoldStatus(
              hold, new AnnounceCondition(name, Effect.PENDING, text + ", at most for sync_wait")));
    }
  }

  /**
   * Returns the VRRP and announced addresses that have a service which this director cannot
   * forward, each with the reason. The result is cached until the services or the Kubernetes state
   * change.
   */
  public Map<InetAddress, String> unforwardedAddresses() {
    if (servicesVersion != services.version()
        || !kubernetesIneligible.equals(kubernetes.ineligibleAddresses())) {
      kubernetesIneligible = kubernetes.ineligibleAddresses();
      servicesVersion = services.version();
      Map<InetAddress, String> found = new HashMap<>(kubernetesIneligible);
      hostFaultRemedies.clear();
      // Report nothing while the data plane is first loading. VRRP waits for it anyway, and the
      // peers are not in sync with this director yet.
      if (!plane.forwardsAll() && !loader.isFirstLoadPending()) {
        holdsOf(addresses.owners().shared(), GatedAction.PREEMPT)
            .forEach((address, holds) ->
                holds.stream()
                    .filter(
                        status -> status.isActive() && !timedHolds.active().contains(status.hold()))
                    .findFirst()
                    .ifPresent(status -> {
                      if (found.put(address, status.reason()) == null
                          && status.hold() == ReadinessHold.MACHINE) {
                        hostFaultRemedies.put(address, status.condition().remedy().text());
                      }
                    }));
      }
      deadGateways = findDeadGateways(found.keySet());
      if (!found.equals(unforwardedAddresses)) {
        unforwardedAddresses = Map.copyOf(found);
      }
    }
    return unforwardedAddresses;
  }

  /** Returns the addresses whose only fault on this director is a gateway that does not respond. */
  public Map<InetAddress, Diagnosis> deadGateways() {
    unforwardedAddresses();
    return deadGateways;
  }

  private Map<InetAddress, Diagnosis> findDeadGateways(Set<InetAddress> failing) {
    Map<VirtualServer.Key, HostFault> faults = plane.hostFaultsByService();
    Map<InetAddress, Diagnosis> found = new HashMap<>();
    if (faults.values().stream().anyMatch(HostFault::isGateway)) {
      finder()
          .servicesByAddress(
              addresses.owners().shared(), catalog.all(), services.table().services())
          .forEach((address, addressServices) ->
              addressServices.stream()
                  .flatMap(service -> Stream.ofNullable(faults.get(service.key())))
                  .min(Comparator.comparing(HostFault::kind))
                  .filter(HostFault::isGateway)
                  .filter(
                      _ -> addressServices.stream().allMatch(s -> plane.pathFault(s.key()) == null))
                  .ifPresent(fault -> found.put(address, fault.diagnosis())));
      found
          .keySet()
          .removeIf(
              address -> failing.contains(address) && !hostFaultRemedies.containsKey(address));
    }
    return found;
  }

  /**
   * Returns the {@link #deadGateways} if no peer reports its health, because the master may then
   * have the same fault unnoticed. These addresses only keep an instance from preempting a healthy
   * master. The instance still takes over from a master whose tracker has failed, which helps the
   * services that do not need the gateway. If every service has a host fault, there are no such
   * services, and the map is empty.
   */
  public Map<InetAddress, Diagnosis> possiblySharedDeadGateways() {
    return deadGateways().isEmpty()
            || anyPeerReportsHealth()
            || services.table().services().stream()
                .allMatch(s -> plane.fatalHostFault(s.key()) != null)
        ? Map.of()
        : deadGateways;
  }

  /**
   * Returns the remedy for an address in {@link #unforwardedAddresses}, or an empty string if the
   * data plane is the cause.
   */
  public String remedy(InetAddress address) {
    String kubernetesReason = kubernetes.ineligibleAddresses().get(address);
    return kubernetesReason != null && (plane.forwardsAll() || !loader.isWanted())
        ? kubernetes.remedy(address)
        : hostFaultRemedies.getOrDefault(address, "");
  }

  /**
   * Returns whether an address is unforwarded only because a peer alone serves Kubernetes there.
   */
  public boolean lacksKubernetes(InetAddress address) {
    return kubernetes.isServedOnlyByPeer(address) && (plane.forwardsAll() || !loader.isWanted());
  }

  /** Returns the holds that keep VRRP instances from becoming MASTER. */
  public VrrpTakeoverHolds vrrpHolds() {
    Diagnosis failure = loader.failure();

    // With --plane none, another program may do the forwarding, so the plane makes no
    // address ineligible.
    return new VrrpTakeoverHolds(
            loader.trackerReading(),
            failure == null ? "" : failure.fact(),
            timedHolds.preemptionDelay(),
            loader.isWanted() ? ineligibleAddresses() : ineligibleWithoutPlane())
        .withSharesConnections(timedHolds.waitsForPeers());
  }

  /**
   * Returns the addresses that make their VRRP instance <em>ineligible</em>, so that it does not
   * preempt. These are the unforwarded addresses, except for those whose host fault the other
   * directors have or may have, too.
   */
  private Map<InetAddress, String> ineligibleAddresses() {
    if (unforwardedAddresses().isEmpty()) {
      return Map.of();
    }
    Set<InetAddress> sharedFaults =
        anyPeerReportsHealth() ? faultyOnAllDirectors() : possiblySharedDeadGateways().keySet();
    if (sharedFaults.isEmpty()) {
      return unforwardedAddresses();
    }
    Map<InetAddress, String> ineligible = new HashMap<>(unforwardedAddresses());
    ineligible.keySet().removeAll(sharedFaults);
    return ineligible;
  }

  private Map<InetAddress, String> ineligibleWithoutPlane() {
    Map<InetAddress, String> ineligible = new HashMap<>(kubernetes.ineligibleAddresses());
    plane.networkFaults().forEach((address, fault) -> ineligible.put(address, fault.fact()));
    return ineligible;
  }

  /** Returns whether a comparison with a peer has proved a fault of this address. */
  public boolean hasProvedFault(InetAddress address) {
    VipServiceFinder finder = finder();
    return plane.networkFaults().containsKey(address)
        || plane.servicesWithPathFault().stream().anyMatch(s -> finder.belongsTo(s, address));
  }

  /** Returns whether any peer reports what it can forward. */
  private boolean anyPeerReportsHealth() {
    return peers.all().stream().anyMatch(p -> p.summary() != null && p.summary().health() != null);
  }

  /**
   * Returns the addresses with a host fault that no peer can forward either. Such a fault is no
   * reason to leave the address to the peers.
   */
  private Set<InetAddress> faultyOnAllDirectors() {
    if (unforwardedAddresses().isEmpty()) {
      return Set.of();
    }
    return hostFaultRemedies.keySet().stream()
        .filter(this::noPeerForwards)
        .collect(Collectors.toSet());
  }

  private boolean noPeerForwards(InetAddress address) {
    return anyPeerReportsHealth()
        && peers.all().stream()
            .noneMatch(p -> PeerServingAbility.of(p.summary(), Set.of(address)).canForward());
  }

  /**
   * Returns whether the start is complete, and this director no longer waits for the peers'
   * connections, their overrides or a recheck of its servers.
   */
  public boolean hasCaughtUp() {
    return isReady() && !timedHolds.blocks(GatedAction.PREEMPT);
  }

  /**
   * Returns whether the start is complete. It does not wait for a data plane that has failed to
   * load.
   */
  public boolean isReady() {
    return !(loader.isFirstLoadPending() && ReadinessHold.PLANE.blocks(GatedAction.READY))
        && !timedHolds.blocks(GatedAction.READY);
  }
}
