package dev.sluice.director.election;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceReconciler;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.readiness.ReadinessEvaluator;
import dev.sluice.director.readiness.VipServiceFinder;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.PeerReport.Quorums;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code track_quorum}: finds the services that have lost their quorum of healthy
 * servers here while a peer director still has it, so that their VIPs can move to that peer. A
 * missing quorum is called a <em>gap</em>, and an address for which this director must not preempt
 * is <em>ineligible</em>. A tracked service goes through these states:
 *
 * <ol>
 *   <li>The quorum is missing here, and a peer may have it. The VRRP instance does not preempt.
 *   <li>The quorum has been lost for a round of checks while a peer had it. The loss is
 *       <em>confirmed</em>, and a master tries to step down, that is, to hand its VIPs to a backup.
 *   <li>If the peers then lose the quorum, too, the instance still does not preempt, so nothing
 *       moves back.
 *   <li>The quorum has been back here for {@link #RECOVERY_HOLD_NANOS}. The instance may preempt
 *       again.
 * </ol>
 *
 * <p>The round of checks gives the peers time to detect the same failure. A director that steps
 * down stays ineligible until it has recovered, and its successor must be able to serve everything
 * that it serves, so a VIP cannot move back and forth.
 *
 * <p>The director calls this class on the core thread. {@link VrrpController} passes the ineligible
 * addresses to VRRP, and the handover rules decide whether to step down.
 */
public final class QuorumTracker {
  /** How long a quorum must be back after a confirmed loss before this director preempts. */
  public static final long RECOVERY_HOLD_NANOS = 20 * ClockReading.SECOND;

  private final ServiceCatalog catalog;
  private final ServiceReconciler services;
  private final VipOwnershipTable addresses;
  private final ReadinessEvaluator readiness;
  private final PeerTracker peers;

  private Set<InetAddress> trackedAddresses = Set.of();
  private long servicesVersion = -1;
  private boolean updateNeeded;
  private Map<VirtualServer.Key, ServiceQuorumShortfall> gaps = Map.of();
  private Map<InetAddress, Quorums> peerReports = Map.of();
  private final Map<VirtualServer.Key, GapState> trackedGaps = new LinkedHashMap<>();

  private Map<InetAddress, String> ineligibleAddresses = Map.of();

  /**
   * For each peer, the addresses of the services whose quorum the peer has while its loss is
   * confirmed here.
   */
  private Map<InetAddress, Set<InetAddress>> betterAtPeer = Map.of();

  private @Nullable Quorums published;

  /** The state of a tracked service that lacks its quorum here, or has recently regained it. */
  private static final class GapState {
    /** For each peer, since when it has had the quorum that is lost here. */
    final Map<InetAddress, Long> peerQuorumSinceNanos = new HashMap<>();

    /**
     * The peers whose last report said that they lack the quorum, too. Any other peer may have it.
     */
    final Set<InetAddress> peersWithoutQuorum = new HashSet<>();

    boolean confirmed;
    long recoveredAtNanos = ClockReading.NEVER;
  }

  public QuorumTracker(
      ServiceCatalog catalog,
      ServiceReconciler services,
      VipOwnershipTable addresses,
      ReadinessEvaluator readiness,
      PeerTracker peers) {
    this.catalog = catalog;
    this.services = services;
    this.addresses = addresses;
    this.readiness = readiness;
    this.peers = peers;
  }

  public void configure(Configuration configuration) {
    trackedAddresses = new LinkedHashSet<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      trackedAddresses(instance).forEach(vip -> trackedAddresses.add(vip.address()));
    }
    updateNeeded = true;
  }

  /**
   * Returns the addresses of an instance with {@code track_quorum}. An instance with priority 255
   * has none, because the address owner must be MASTER (RFC 9568 6.4.1).
   */
  public static List<VirtualAddress> trackedAddresses(VrrpInstance instance) {
    return instance.election().trackQuorum() && instance.election().priority() != 255
        ? Stream.concat(
                instance.held().addresses().stream(), instance.held().excludedAddresses().stream())
            .toList()
        : List.of();
  }

  /** Schedules an update, so that the timers advance. The director calls this once a second. */
  public void tick() {
    updateNeeded = true;
  }

  /**
   * Updates the states from the local pools and the peers' reports. It also runs if only a peer has
   * {@code track_quorum}, because that peer needs this director's report.
   */
  public void reconcile(ClockReading now) {
    Map<InetAddress, Quorums> reports = collectPeerReports();
    if (!peers.isSyncRunning()
        || (trackedAddresses.isEmpty()
            && (reports.isEmpty() || reports.values().stream().noneMatch(Quorums::tracksQuorum)))) {
      servicesVersion = -1;
      trackedGaps.clear();
      ineligibleAddresses = Map.of();
      betterAtPeer = Map.of();
      published = null;
      return;
    }
    if (servicesVersion != services.version()) {
      servicesVersion = services.version();
      Map<VirtualServer.Key, ServiceQuorumShortfall> found =
          ServiceQuorumShortfall.findAll(catalog, addresses);
      updateNeeded |= !found.equals(gaps);
      gaps = found;
    }
    if (updateNeeded || published == null || !reports.equals(peerReports)) {
      updateNeeded = false;
      peerReports = reports;
      update(now.nanos());
    }
  }

  private Map<InetAddress, Quorums> collectPeerReports() {
    Map<InetAddress, Quorums> all = new LinkedHashMap<>();
    for (Peer peer : peers.all()) {
      Optional.ofNullable(reportOf(peer)).ifPresent(quorums -> all.put(peer.address(), quorums));
    }
    return all;
  }

  /** Returns a peer's report about its quorums, or null if it has sent none. */
  public static @Nullable Quorums reportOf(Peer peer) {
    PeerReport report = peer.summary() == null ? null : peer.summary().report();
    return report == null ? null : report.quorums();
  }

  private void update(long now) {
    gaps.keySet().forEach(service -> trackedGaps.computeIfAbsent(service, _ -> new GapState()));
    Map<InetAddress, String> nextIneligible = new HashMap<>();
    Map<InetAddress, Set<InetAddress>> nextBetterAtPeer = new HashMap<>();
    for (var iterator = trackedGaps.entrySet().iterator(); iterator.hasNext(); ) {
      Map.Entry<VirtualServer.Key, GapState> entry = iterator.next();
      VirtualServer.Key service = entry.getKey();
      GapState gapState = entry.getValue();
      ServiceQuorumShortfall gap = gaps.get(service);
      List<InetAddress> vips = isTrackable(service) ? addressesOf(service) : List.of();
      if (vips.isEmpty() || (gap == null && !isInRecoveryHold(gapState, now))) {
        iterator.remove();
        continue;
      }
      if (gap != null) {
        for (InetAddress peer : confirmLoss(service, gap, gapState, now)) {
          nextBetterAtPeer.computeIfAbsent(peer, _ -> new HashSet<>()).addAll(vips);
        }
      }
      if (gapState.confirmed || !isSharedByAllPeers(gapState)) {
        vips.forEach(address -> nextIneligible.putIfAbsent(address, reason(service, gap)));
      }
    }
    ineligibleAddresses = Map.copyOf(nextIneligible);
    betterAtPeer = nextBetterAtPeer;
    Set<String> lacking = gaps.keySet().stream().map(Object::toString).collect(Collectors.toSet());
    var next = new Quorums(!trackedAddresses.isEmpty(), lacking, ineligibleAddresses.keySet());
    published = next.equals(published) ? published : next;
  }

  /**
   * Returns whether a service can be tracked. With {@code ha_suspend} a backup runs no checks, so
   * it could never see the quorum come back.
   */
  private boolean isTrackable(VirtualServer.Key service) {
    ServicePool pool = catalog.poolOf(service);
    return pool != null && !pool.config().pool().haSuspend();
  }

  private List<InetAddress> addressesOf(VirtualServer.Key service) {
    if (service.mark() == 0) {
      return trackedAddresses.contains(service.address()) ? List.of(service.address()) : List.of();
    }
    VipServiceFinder finder = readiness.finder();
    return trackedAddresses.stream().filter(address -> finder.belongsTo(service, address)).toList();
  }

  private boolean isSharedByAllPeers(GapState gapState) {
    return !gapState.peersWithoutQuorum.isEmpty()
        && peers.electionPeers().stream()
            .map(Peer::address)
            .allMatch(gapState.peersWithoutQuorum::contains);
  }

  /**
   * Records that the quorum is back, and returns whether the instance must still wait before it
   * preempts, as it must after a confirmed loss.
   */
  private static boolean isInRecoveryHold(GapState gapState, long now) {
    gapState.peerQuorumSinceNanos.clear();
    gapState.recoveredAtNanos = Math.min(gapState.recoveredAtNanos, now);
    return gapState.confirmed && now - gapState.recoveredAtNanos < RECOVERY_HOLD_NANOS;
  }

  /**
   * Confirms the loss once some peer has had the quorum for a round of checks while it was lost
   * here. Returns the peers that have the quorum in that case, and otherwise an empty list.
   */
  private List<InetAddress> confirmLoss(
      VirtualServer.Key service, ServiceQuorumShortfall gap, GapState gapState, long now) {
    String name = service.toString();
    List<InetAddress> peersWithQuorum = new ArrayList<>();
    peerReports.forEach((peer, report) -> {
      if (!report.servicesWithoutQuorum().contains(name)) {
        peersWithQuorum.add(peer);
      }
    });
    gapState.recoveredAtNanos = ClockReading.NEVER;
    // A peer stays in this set after it disconnects. Suppose that master and backup both lack the
    // quorum, and the master dies. If the backup forgot the master's report, it would assume that
    // the master may have the quorum, and become ineligible. That would delay its takeover.
    gapState.peersWithoutQuorum.addAll(peerReports.keySet());
    peersWithQuorum.forEach(gapState.peersWithoutQuorum::remove);
    if (!gap.lost()) {
      peersWithQuorum.clear();
    }
    gapState.peerQuorumSinceNanos.keySet().retainAll(peersWithQuorum);
    peersWithQuorum.forEach(peer -> gapState.peerQuorumSinceNanos.putIfAbsent(peer, now));
    boolean lossIsLocal =
        gapState.peerQuorumSinceNanos.values().stream()
            .anyMatch(since -> now - since >= gap.roundNanos());
    gapState.confirmed |= lossIsLocal;
    return lossIsLocal ? peersWithQuorum : List.of();
  }

  private String reason(VirtualServer.Key service, @Nullable ServiceQuorumShortfall gap) {
    String state =
        gap == null
            ? " has had its quorum back for less than "
                + RECOVERY_HOLD_NANOS / ClockReading.SECOND
                + " s"
            : gap.lost()
                ? " has lost its quorum here"
                : " has its quorum here only with servers that await their first check";
    return "track_quorum: " + catalog.names().label(service) + state;
  }

  /** Returns the addresses for which this director must not preempt, each with the reason. */
  Map<InetAddress, String> ineligibleAddresses() {
    return ineligibleAddresses;
  }

  /** Returns whether any peer has a quorum whose loss is confirmed here. */
  public boolean hasPeerWithQuorum() {
    return !betterAtPeer.isEmpty();
  }

  /**
   * Returns whether this peer has a quorum whose loss is confirmed here, for a service of one of
   * the VIPs. The peer may still lack something else.
   */
  public boolean hasPeerWithQuorum(InetAddress peer, Set<InetAddress> vips) {
    return !Collections.disjoint(betterAtPeer.getOrDefault(peer, Set.of()), vips);
  }

  /**
   * Returns a message about the quorum that only a peer has for this address, or null if there is
   * no such quorum.
   */
  @Nullable String confirmedLossReason(InetAddress address) {
    return betterAtPeer.values().stream().anyMatch(vips -> vips.contains(address))
        ? ineligibleAddresses.get(address)
        : null;
  }

  /** Returns the report to publish to the peers, or null if no director needs it. */
  public @Nullable Quorums published() {
    return published;
  }
}
