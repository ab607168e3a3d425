package dev.sluice.director.announce;

import dev.sluice.announce.AnnounceCondition;
import dev.sluice.announce.AnnounceEvent;
import dev.sluice.announce.AnnouncedAddress;
import dev.sluice.announce.AnnouncementStatus;
import dev.sluice.announce.RouteClass;
import dev.sluice.announce.router.RoutingDaemonSnapshot;
import dev.sluice.config.model.address.Announce;
import dev.sluice.director.cluster.DualMasterTracker;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.director.readiness.GatedAction;
import dev.sluice.director.readiness.OperatorDrains;
import dev.sluice.director.readiness.ReadinessEvaluator;
import dev.sluice.director.readiness.ReadinessHold;
import dev.sluice.director.readiness.ReadinessHoldStatus;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which VIPs of the {@code announce} block are advertised to routers through BIRD or FRR,
 * and with which <em>route class</em>. The class says how strongly routers prefer the route: up,
 * backup, drain or last, from best to worst. A ready address gets its configured class, up or
 * backup, once it has been ready for the {@code hold_up} delay. A <em>hold</em>, which is a reason
 * for not being ready such as a lost quorum, delays the route, lowers its class or withdraws it.
 *
 * <p>{@link #reconcile} collects the conditions of each address from {@link ReadinessEvaluator},
 * lets the address's {@link AnnouncedAddress} choose the class, and emits {@link
 * DirectorEffect.AnnounceRoutes}. Once the kernel has the routes, it records the changes in the
 * journal.
 *
 * <p>When this director starts to attract clients that peers have served so far, routers rehash
 * their flows, and established connections arrive here. This period is called <em>joining</em>. The
 * peers treat it like a planned move of VIPs (a handover), and so protect those connections. The
 * director calls this class on the core thread.
 */
public final class AnnouncementController {
  /**
   * How long before an address gets its configured class the peers start to prepare. In that time
   * they send the connections that they normally withhold because {@code maglev} finds their server
   * anyway, and older data planes stop resetting unknown connections.
   */
  private static final long JOIN_LEAD_TIME_NANOS = 2 * ClockReading.SECOND;

  /**
   * Lowers the class while this director reaches no router and no peer. Routers use a route as soon
   * as their session is back, before the director learns of it, and at that moment its check
   * results and connections are out of date.
   */
  private static final AnnounceCondition ISOLATED =
      new AnnounceCondition(
          "contact",
          AnnounceCondition.Effect.DEGRADED,
          "this director reaches no router and no peer",
          "repair its network connection");

  /**
   * Replaces the wait for the peers' connections and overrides if a withdrawn address could return
   * but no peer is reachable. The address is then announced with a lowered class. If the peers are
   * dead, that route is the only one and attracts the clients. If only connection sync is broken,
   * the peers' better routes keep the clients.
   */
  private static final AnnounceCondition LAST_RESORT =
      new AnnounceCondition(
          "connections",
          AnnounceCondition.Effect.DEGRADED,
          "no peer answers; waiting for their connections, at most for sync_wait",
          "'sluice get peers' says why");

  private final ReadinessEvaluator readiness;
  private final OperatorDrains drains;
  private final PeerTracker peers;
  private final EffectOutbox out;
  private final Map<InetAddress, AnnouncedAddress> addresses = new LinkedHashMap<>();
  private @Nullable Announce settings;

  /** The routes that a killed daemon left announced. */
  private Map<InetAddress, RouteClass> inheritedRoutes = Map.of();

  private Map<InetAddress, String> kernelErrors = Map.of();
  private RoutingDaemonSnapshot router = RoutingDaemonSnapshot.NOT_POLLED;
  private List<AnnouncementStatus> announcements = List.of();
  private Set<InetAddress> offeredAddresses = Set.of();

  /** The inputs from which {@link #holds} was computed, or null if it must be computed again. */
  private ReadinessEvaluator.@Nullable Basis basis;

  private Map<InetAddress, List<ReadinessHoldStatus>> holds = Map.of();
  private Map<InetAddress, AnnounceCondition> guardConditions = Map.of();

  /**
   * The {@link #pendingAddresses pending addresses} that no peer is known to announce. An address
   * enters the set only while the peers are in sync, and leaves it when a peer announces the
   * address. Nobody serves the clients of these addresses, so their routes do not wait for the
   * peers' connections or overrides.
   */
  private Set<InetAddress> unservedAddresses = Set.of();

  private boolean allPeersDisconnected;
  private boolean isolated;

  /**
   * When the classes must be chosen again. The value 0 makes the next {@link #reconcile} choose
   * them.
   */
  private long nextEvaluationNanos = ClockReading.NEVER;

  private long joiningUntilNanos = ClockReading.NEVER;

  /** Creates a controller that announces nothing yet. */
  public AnnouncementController(
      ReadinessEvaluator readiness, OperatorDrains drains, PeerTracker peers, EffectOutbox out) {
    this.readiness = readiness;
    this.drains = drains;
    this.peers = peers;
    this.out = out;
    out.assumeApplied(new DirectorEffect.AnnounceRoutes(null, Map.of()));
  }

  /**
   * Applies the {@code announce} block.
   *
   * @param next the block, or null to withdraw all routes
   * @param inherited the routes that a killed daemon left; they stay announced unless a hold
   *     withdraws them
   */
  public void configure(@Nullable Announce next, Map<InetAddress, RouteClass> inherited) {
    settings = next;
    inheritedRoutes = addresses.isEmpty() ? inherited : Map.of();
    basis = null;
    nextEvaluationNanos = 0;
  }

  /** Records the routes that the kernel has refused. */
  public void on(DirectorInput.RoutesAnnounced result) {
    kernelErrors = result.refusals();
    nextEvaluationNanos = 0;
  }

  /** Records the state that the routing daemon has reported. */
  public void on(RoutingDaemonSnapshot view) {
    router = view;
    offeredAddresses = Set.copyOf(AnnounceReporter.offeredAddresses(announcements, router));
  }

  /**
   * Sets the conditions with which the preemption guard keeps addresses from getting their
   * configured class, because this director would serve the clients worse than a peer.
   */
  public void setGuardConditions(Map<InetAddress, AnnounceCondition> conditions) {
    if (!conditions.equals(guardConditions)) {
      guardConditions = conditions;
      nextEvaluationNanos = 0;
    }
  }

  /**
   * Returns the addresses that do not have their configured class yet. The list is empty while this
   * director is drained.
   */
  public List<InetAddress> pendingAddresses() {
    List<InetAddress> pending = new ArrayList<>();
    for (AnnouncementStatus entry : announcements) {
      if ((entry.announced() == null || !entry.announced().wantsClients())
          && drains.reason() == null) {
        pending.add(entry.address());
      }
    }
    return pending;
  }

  /** Returns whether an address has a route of any class. */
  public boolean hasRoute(InetAddress address) {
    return announcements.stream()
        .anyMatch(entry -> entry.address().equals(address) && entry.announced() != null);
  }

  /**
   * Evaluates the classes of all addresses if an input has changed, and starts joining shortly
   * before the {@code hold_up} delay of an address ends.
   */
  public void reconcile(ClockReading now) {
    if (now.nanos() >= joiningUntilNanos) {
      joiningUntilNanos = ClockReading.NEVER;
    }
    evaluateRoutes(now);
    for (InetAddress address : pendingAddresses()) {
      AnnouncedAddress entry = addresses.get(address);
      long holdUpLeftNanos = entry == null ? 0 : entry.holdUpRemainingNanos(now.nanos());
      if (holdUpLeftNanos > 0 && holdUpLeftNanos <= JOIN_LEAD_TIME_NANOS) {
        scheduleJoin(address, now.nanos() + holdUpLeftNanos);
      }
    }
  }

  /**
   * Starts or extends the joining period for an address that gets its configured class at the given
   * time, if peers may have clients of that address.
   */
  private void scheduleJoin(InetAddress address, long atNanos) {
    // A peer reports only its routes of the class up or backup. If this director already has a
    // lowered route, connected peers may have lowered routes too, and therefore clients.
    if (isAnnouncedByPeer(address)
        || (hasRoute(address) && peers.isSyncRunning() && !peers.areAllDisconnected())) {
      joiningUntilNanos =
          Math.max(
              isJoining() ? joiningUntilNanos : atNanos,
              atNanos + DualMasterTracker.CONVERGENCE_NANOS);
    }
  }

  private void evaluateRoutes(ClockReading now) {
    Announce config = settings;
    if (config != null) {
      ReadinessEvaluator.Basis next = readiness.basis();
      if (!next.equals(basis)) {
        basis = next;
        holds = readiness.holdsOf(addressesOf(config), GatedAction.ANNOUNCE);
        nextEvaluationNanos = 0;
      }
    }
    if (allPeersDisconnected != peers.areAllDisconnected()
        || isolated != (allPeersDisconnected && router.areAllDown())) {
      allPeersDisconnected = peers.areAllDisconnected();
      isolated = allPeersDisconnected && router.areAllDown();
      nextEvaluationNanos = 0;
    }
    updateUnservedAddresses();
    if (now.nanos() < nextEvaluationNanos) {
      return;
    }
    Map<InetAddress, RouteClass> classes = config == null ? Map.of() : decideClasses(config, now);
    // Changed classes go to the kernel first. Its result triggers another evaluation, which finds
    // the classes unchanged and records them.
    if (!out.addIfChanged(new DirectorEffect.AnnounceRoutes(config, classes))) {
      recordAppliedRoutes(config == null ? List.of() : addressesOf(config), now);
    }
  }

  private void updateUnservedAddresses() {
    Set<InetAddress> next =
        new HashSet<>(isolated || peers.all().isEmpty() ? List.of() : pendingAddresses());
    boolean peersReported =
        !next.isEmpty()
            && !peers.awaitsConnections()
            && peers.all().stream()
                .allMatch(peer -> peer.summary() != null || peer.inbound().stage() == Stage.APART);
    if (!peersReported) {
      next.retainAll(unservedAddresses);
    }
    next.removeIf(this::isAnnouncedByPeer);
    if (!next.equals(unservedAddresses)) {
      unservedAddresses = next;
      nextEvaluationNanos = 0;
    }
  }

  private boolean isAnnouncedByPeer(InetAddress address) {
    return peers.all().stream()
        .anyMatch(peer -> peer.summary() != null && peer.summary().announced().contains(address));
  }

  /**
   * Returns the addresses that had a route and lost it. Addresses that were never announced are
   * excluded, so that the peers get time to connect after a start.
   */
  private Set<InetAddress> withdrawnAddresses() {
    return announcements.stream()
        .filter(entry -> entry.announced() == null && !entry.history().isEmpty())
        .map(AnnouncementStatus::address)
        .collect(Collectors.toSet());
  }

  private static List<InetAddress> addressesOf(Announce config) {
    return config.addresses().stream().map(Announce.Address::address).toList();
  }

  /** Returns the class of each address that should have a route. */
  private Map<InetAddress, RouteClass> decideClasses(Announce config, ClockReading now) {
    Map<InetAddress, RouteClass> classes = new LinkedHashMap<>();
    Set<InetAddress> orphaned = allPeersDisconnected ? withdrawnAddresses() : Set.of();
    for (Announce.Address entry : config.addresses()) {
      List<AnnounceCondition> conditions = new ArrayList<>();
      boolean faultOnAllDirectors =
          basis != null && basis.faultyOnAllDirectors().contains(entry.address());
      for (ReadinessHoldStatus status : holds.getOrDefault(entry.address(), List.of())) {
        boolean applies =
            switch (status.hold()) {
              // The drain is passed to decide() separately, so that an undrain does not wait for
              // hold_up.
              case DRAIN -> false;
              // A host fault, such as disabled IP forwarding, is ignored if no peer can forward the
              // address either.
              case MACHINE -> !faultOnAllDirectors;
              // If nobody serves the address, a peer that disconnects or connects must not prolong
              // the outage.
              case CONNECTIONS, CHANGES ->
                  !(status.isActive()
                      && peers.awaitsConnections()
                      && unservedAddresses.contains(entry.address()));
              default -> true;
            };
        boolean waitsForPeers =
            status.isActive()
                && (status.hold() == ReadinessHold.CONNECTIONS
                    || status.hold() == ReadinessHold.CHANGES);
        if (applies && !(waitsForPeers && orphaned.contains(entry.address()))) {
          conditions.add(status.condition());
        } else if (applies && !conditions.contains(LAST_RESORT)) {
          conditions.add(LAST_RESORT);
        }
      }
      Optional.ofNullable(guardConditions.get(entry.address())).ifPresent(conditions::add);
      if (isolated) {
        conditions.add(ISOLATED);
      }
      RouteClass routeClass =
          addresses
              .computeIfAbsent(
                  entry.address(),
                  key ->
                      new AnnouncedAddress(
                          entry, inheritedRoutes.get(key), now.nanos(), now.instant()))
              .decide(entry, conditions, drains.reason(), config.holdUp(), now.nanos());
      if (routeClass != null) {
        classes.put(entry.address(), routeClass);
      }
    }
    return classes;
  }

  /**
   * Records that the kernel has applied the chosen classes, writes the changes to the journal, and
   * schedules the next evaluation.
   */
  private void recordAppliedRoutes(List<InetAddress> configured, ClockReading now) {
    Consumer<AnnounceEvent> events = event -> out.addEvent(new JournalEvent.Announce(event));
    Map<InetAddress, AnnouncedAddress> removed = new LinkedHashMap<>(addresses);
    List<AnnouncementStatus> next = new ArrayList<>();
    Set<InetAddress> pending = Set.copyOf(pendingAddresses());
    nextEvaluationNanos = ClockReading.NEVER;
    for (InetAddress address : configured) {
      AnnouncedAddress entry = removed.remove(address);
      if (entry != null) {
        next.add(entry.onApplied(kernelErrors.get(address), now.instant(), events));
        long holdUpLeftNanos = entry.holdUpRemainingNanos(now.nanos());
        RouteClass route = next.getLast().announced();
        if (route != null && route.wantsClients() && pending.contains(address)) {
          scheduleJoin(address, now.nanos());
        }
        if (holdUpLeftNanos > 0) {
          // Evaluate again at least once a second, because reports show the remaining time.
          nextEvaluationNanos =
              Math.min(
                  nextEvaluationNanos,
                  now.nanos() + Math.min(holdUpLeftNanos, ClockReading.SECOND));
        }
      }
    }
    String cause =
        configured.isEmpty()
            ? "nothing is announced any more"
            : "it was removed from the configuration";
    removed.values().forEach(entry -> entry.onRemoved(cause, events));
    addresses.keySet().removeAll(removed.keySet());
    announcements = List.copyOf(next);
    on(configured.isEmpty() ? RoutingDaemonSnapshot.NOT_POLLED : router);
  }

  /**
   * Returns whether routers are about to move some of the peers' connections to this director, or
   * have just done so.
   */
  public boolean isJoining() {
    return joiningUntilNanos != ClockReading.NEVER;
  }

  /**
   * Returns the next time at which a {@code hold_up} delay must be evaluated or the joining period
   * ends.
   */
  public long nextDeadline() {
    return Math.min(nextEvaluationNanos, joiningUntilNanos);
  }

  /**
   * Returns the addresses of the class up or backup, except for those that the routing daemon fails
   * to export.
   */
  public Set<InetAddress> offeredAddresses() {
    return offeredAddresses;
  }

  /** Returns a snapshot for reports, or null if the configuration announces nothing. */
  public @Nullable AnnounceReporter reporter() {
    return settings == null
        ? null
        : new AnnounceReporter(
            settings,
            announcements,
            router,
            drains.directorDrainedSince(),
            peers.isSyncRunning() ? peers.all() : null);
  }
}
