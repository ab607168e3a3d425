package dev.sluice.director.handover;

import dev.sluice.announce.AnnouncementStatus;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.announce.AnnounceReporter;
import dev.sluice.director.announce.AnnouncementController;
import dev.sluice.director.announce.RouteFollowingWatch;
import dev.sluice.director.catalog.ServiceReconciler;
import dev.sluice.director.catalog.ServiceSourceMerger;
import dev.sluice.director.cluster.ConfigRevisionTracker;
import dev.sluice.director.cluster.LocalHealthReporter;
import dev.sluice.director.cluster.PeerServingAbility;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.election.VrrpController;
import dev.sluice.director.floating.FloatingAddressManager;
import dev.sluice.director.handover.HandoverPlan.PreparePeers;
import dev.sluice.director.readiness.OperatorDrains;
import dev.sluice.director.readiness.ReadinessEvaluator;
import dev.sluice.director.readiness.VipServiceFinder;
import dev.sluice.director.site.SiteHealth;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStatus.NewClients;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Gives the handover rules, which decide whether VIPs may move between directors (load balancer
 * hosts), access to the other parts of the director. It also offers the queries that several rules
 * share.
 *
 * <p>The components are the live, mutable parts rather than a snapshot, and the rules also use them
 * to move VRRP instances or keep them from preempting. A peer's <em>summary</em> is the state that
 * it publishes about itself, and is null while the peer is disconnected. The director creates one
 * context at startup. It may be used only on the core thread.
 *
 * @param configuration supplies the active configuration
 * @param instances the local VRRP instances
 * @param peers the other directors, as connection sync sees them
 * @param revisions the configuration revision of each director
 * @param announcements the addresses that are announced as routes
 * @param routeWatch whether routers follow those routes
 * @param siteHealth the health of this director's site
 * @param drains whether this director or a site is drained
 * @param readiness which addresses this director cannot serve
 * @param sources the definitions and names of the services
 * @param services the service table and the check results
 * @param localHealth this director's own health report and traffic counters
 * @param floating the addresses that a provider's API moves
 */
public record HandoverContext(
    Supplier<Configuration> configuration,
    VrrpController instances,
    PeerTracker peers,
    ConfigRevisionTracker revisions,
    AnnouncementController announcements,
    RouteFollowingWatch routeWatch,
    SiteHealth siteHealth,
    OperatorDrains drains,
    ReadinessEvaluator readiness,
    ServiceSourceMerger sources,
    ServiceReconciler services,
    LocalHealthReporter localHealth,
    FloatingAddressManager floating) {

  List<VrrpFailoverGroup> groups() {
    return VrrpFailoverGroup.partition(instances.all());
  }

  Optional<Peer> findPeer(InetAddress address) {
    return peers.all().stream().filter(peer -> peer.address().equals(address)).findFirst();
  }

  static boolean isDrained(Peer peer) {
    DirectorSummary summary = peer.summary();
    return summary != null && summary.drainStatus() != null && summary.drainStatus().drained();
  }

  /**
   * Returns whether VRRP has been informed that this director cannot forward an address of the
   * group.
   */
  boolean cannotForward(VrrpFailoverGroup group) {
    return group.members().stream()
        .anyMatch(member -> instances.findUnforwardedAddress(member) != null);
  }

  /**
   * Returns the backup that would take over the group, or null if there is none or it is not ready.
   */
  @Nullable Peer successor(VrrpFailoverGroup group) {
    return SuccessorChoice.predict(group.routers(), peers.electionPeers())
            instanceof SuccessorChoice.Successor(Peer peer, List<Peer> _)
        ? peer
        : null;
  }

  /**
   * Returns the {@link #successor} if it reports that it can forward the group's addresses, and
   * null otherwise.
   */
  @Nullable Peer forwardingSuccessor(VrrpFailoverGroup group) {
    Peer backup = successor(group);
    return backup != null && PeerServingAbility.of(backup.summary(), group.addresses()).canForward()
        ? backup
        : null;
  }

  /** Returns a filter for the services that receive the clients of these addresses. */
  Predicate<VirtualServer.Key> servicesOf(Set<InetAddress> addresses) {
    VipServiceFinder addressServices = readiness.finder();
    return service -> addressServices.belongsTo(service, addresses);
  }

  /**
   * Returns what a move does to the connections of the selected services if the successor does not
   * know them.
   */
  HandoverConnectionWarning connectionImpact(Predicate<VirtualServer.Key> selected) {
    return new HandoverConnectionWarning(localHealth.connections(selected), connectionProtection());
  }

  private HandoverConnectionWarning.Protection connectionProtection() {
    Configuration config = configuration.get();
    if (peers.carriesConnections()) {
      return HandoverConnectionWarning.Protection.CONNECTION_SYNC;
    }
    if (config.hasSyncDaemon()) {
      return HandoverConnectionWarning.Protection.IPVS_SYNC_DAEMON;
    }
    return config.lvs().settings().contains(new LvsSetting("sloppy_tcp", 1))
        ? HandoverConnectionWarning.Protection.SLOPPY_TCP
        : HandoverConnectionWarning.Protection.NONE;
  }

  /**
   * Returns the addresses of the {@code announce} block, whether or not they currently have a
   * route.
   */
  Set<InetAddress> announcedAddresses() {
    AnnounceReporter routes = announcements.reporter();
    return routes == null
        ? Set.of()
        : routes.addresses().stream().map(AnnouncementStatus::address).collect(Collectors.toSet());
  }

  /**
   * Returns how many packets the announced addresses had received when the counters were last read.
   */
  long announcedPacketCount() {
    return localHealth.packets(servicesOf(announcedAddresses()));
  }

  /**
   * Returns a warning about the directors that should take a drain's clients, but have lost their
   * own. Returns null if there are none.
   *
   * @param site the site that is drained, or null for the drain of this director
   */
  @Nullable String lostClientsWarning(@Nullable String site) {
    List<String> names = new ArrayList<>();
    if (site != null && !site.equals(drains.siteName()) && routeWatch.hasLostClients()) {
      names.add(DirectorServingState.LOCAL_NAME);
    }
    peers.all().stream()
        .filter(peer -> site == null || !site.equals(peer.site()))
        .filter(peer -> RouteFollowingWatch.newClientsOf(peer) == NewClients.LOST)
        .forEach(peer -> names.add(peer.label()));
    return names.isEmpty()
        ? null
        : "warning: routers may send no clients to %s, whose own clients have stopped coming"
            .formatted(HandoverMessages.abbreviate(names, ", "));
  }

  /**
   * Returns whether a local master has advertised priority 0 and waits for a backup to take over.
   */
  boolean isResigning() {
    return instances.all().stream().anyMatch(Instance::resigning);
  }

  /** Returns whether a service on an announced address reaches one of its servers by full NAT. */
  boolean announcesFullNatService() {
    Predicate<VirtualServer.Key> announced = servicesOf(announcedAddresses());
    return services.activeTable().services().stream()
        .filter(service -> announced.test(service.key()))
        .flatMap(service -> service.reals().stream())
        .anyMatch(real -> real.method() == ForwardingMethod.FULLNAT);
  }

  /**
   * Returns a refusal if this director must not take addresses back because it lacks some of the
   * peers' connections, and null otherwise.
   *
   * @param withinSite whether the clients come from directors of this site
   */
  @Nullable String syncRefusalOfReturn(boolean withinSite) {
    if (!peers.decidesMoves()) {
      return null;
    }
    List<Peer> all = withinSite ? peers.nearest(peers.all()) : peers.all();
    if (all.stream().noneMatch(peer -> peer.inbound().stage() == Stage.IN_STEP)
        || all.stream().anyMatch(peer -> peer.inbound().stage() == Stage.SNAPSHOT)
        || all.stream().anyMatch(peer -> peer.inbound().describeShortfall() != null)) {
      return "the other director's connections are not all in sync here, and would break:"
          + " 'sluice get peers' says why"
          + HandoverMessages.FORCE_HINT;
    }
    return null;
  }

  /**
   * Returns whether a plan is stale, because a local instance has become master since the
   * evaluation or a backup that was not evaluated may win the election.
   */
  boolean needsReevaluation(HandoverPlan plan) {
    return plan.hasNewlyElected(instances.all())
        || (plan.preparation()
                instanceof PreparePeers(List<InetAddress> evaluated, boolean required)
            && required
            && plan.reportedGroups().stream()
                .anyMatch(group -> mayElectOtherThan(group, evaluated)));
  }

  private boolean mayElectOtherThan(VrrpFailoverGroup group, List<InetAddress> evaluated) {
    return !(SuccessorChoice.forCommand(group.routers(), peers.electionPeers(), /* force= */ false)
            instanceof SuccessorChoice.Successor(Peer _, List<Peer> possibleWinners)
        && possibleWinners.stream().map(Peer::address).allMatch(evaluated::contains));
  }

  /**
   * Returns how the peers prepare before this director takes addresses back: they stop resetting
   * unknown connections, and send the connections that they have withheld. Only peers that send
   * summaries can take part in that.
   */
  HandoverPlan.Preparation preparationForReturn() {
    return peers.isSyncRunning()
        ? PreparePeers.bestEffort(reportingPeers())
        : new HandoverPlan.NoPreparation();
  }

  /** Returns the {@link #preparationForReturn}, or no preparation if the command skips it. */
  HandoverPlan.Preparation preparationForReturnUnless(boolean skip) {
    return skip ? new HandoverPlan.NoPreparation() : preparationForReturn();
  }

  /**
   * Returns the peers without which a plan fails or is incomplete. Directors of other sites prepare
   * too, but only for the case that routers send them clients.
   */
  List<InetAddress> essentialPeers(HandoverPlan plan) {
    if (!(plan.preparation() instanceof PreparePeers(List<InetAddress> prepared, boolean _))) {
      return List.of();
    }
    List<Peer> known = prepared.stream().flatMap(address -> findPeer(address).stream()).toList();
    List<InetAddress> essential = new ArrayList<>(prepared);
    if (!(plan.drain() instanceof HandoverPlan.SiteDrain)) {
      known.stream()
          .filter(Predicate.not(peers.nearest(known)::contains))
          .forEach(peer -> essential.remove(peer.address()));
    }
    return essential;
  }

  /** Returns the peers from which this director has a summary of their state. */
  List<InetAddress> reportingPeers() {
    return peersMatching(_ -> true);
  }

  /** Returns the peers whose summary meets a condition. */
  List<InetAddress> peersMatching(Predicate<DirectorSummary> condition) {
    return peers.all().stream()
        .filter(peer -> peer.summary() != null && condition.test(peer.summary()))
        .map(Peer::address)
        .toList();
  }

  /**
   * Returns the peers whose summary does not show the plan's drain or undrain of a site yet. The
   * list is empty for other plans.
   */
  List<InetAddress> unconfirmedPeers(HandoverPlan plan) {
    List<InetAddress> unconfirmed = new ArrayList<>();
    if (plan.drain() instanceof HandoverPlan.SiteDrain(String site)) {
      peers.all().forEach(peer -> unconfirmed.add(peer.address()));
      unconfirmed.removeAll(
          peersMatching(peer -> peer.siteCommands().isDrained(site) != plan.isReturn()));
    }
    return unconfirmed;
  }

  /** Returns the time until which a plan waits for the providers to move its floating addresses. */
  long providerDeadline(HandoverPlan plan) {
    return floating.awaitedUntil(
        plan.reportedGroups().stream().flatMap(group -> group.names().stream()).toList());
  }
}
