package dev.sluice.director.cluster;

import dev.sluice.director.port.ClockReading;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.machine.SyncTiming;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Protects connections when a VIP moves between two live directors without a planned handover. That
 * happens when a split brain heals, a frozen master wakes up, a backup preempts, or a master goes
 * into FAULT. The director that loses the VIP then has connections that the winner may not know.
 *
 * <p>On the loser, this class lists the {@link #lostAddresses lost addresses}, whose connections
 * are still sent to the peers. On the winner, {@link #isAwaitingLoserConnections} keeps the data
 * plane from resetting unknown connections until the loser's connections have arrived and the
 * servers that were down have been checked again. Both states end {@code sync_wait} after a peer
 * has the VIP at the latest.
 *
 * <p>While a split brain lasts, {@link #otherMasters} names the peers that report being MASTER too.
 *
 * <p>The director updates the tracker on the core thread, and {@link ConnectionSyncPolicy} acts on
 * its state.
 */
public final class DualMasterTracker {
  /**
   * How long gateways and routers may take to send traffic to the new owner of a VIP. A gateway may
   * miss the first gratuitous ARP, and the second one is sent after five seconds.
   */
  public static final long CONVERGENCE_NANOS = 7 * ClockReading.SECOND;

  /**
   * How long both directors must report MASTER for a split brain. They do so briefly in every move,
   * and the summary of a dead master stays until its link times out.
   */
  private static final long OVERLAP_NANOS = 8 * ClockReading.SECOND;

  private final PeerTracker peers;
  private VrrpStatus status = VrrpStatus.NONE;

  /**
   * When this director last won a VIP from a live master, or {@link ClockReading#NEVER} if it is
   * not waiting for a loser.
   */
  private long wonAtNanos = ClockReading.NEVER;

  private long lostAtNanos = ClockReading.NEVER;
  private Set<InetAddress> lostAddresses = Set.of();

  /** The time at which each overlap began. */
  private Map<Overlap, Long> overlaps = Map.of();

  /** One term of a local instance as MASTER, during which a peer reports MASTER too. */
  private record Overlap(String instance, long term, InetAddress peer) {}

  public DualMasterTracker(PeerTracker peers) {
    this.peers = peers;
  }

  /**
   * Compares the states of the VRRP instances with the previous ones, to detect won and lost VIPs.
   */
  public void on(VrrpStatus next, ClockReading now) {
    VrrpStatus before = status;
    status = next;
    if (!peers.isSyncRunning()) {
      return;
    }
    if (next.dualMasterCount() > before.dualMasterCount()) {
      wonAtNanos = now.nanos();
    }
    Map<String, VrrpStatus.Instance> previousByName = new HashMap<>();
    before.instances().forEach(instance -> previousByName.put(instance.name(), instance));
    Set<InetAddress> newlyLost = new HashSet<>();
    for (VrrpStatus.Instance instance : next.instances()) {
      VrrpStatus.Instance previous = previousByName.get(instance.name());
      if (previous != null && hasLost(previous, instance)) {
        newlyLost.addAll(instance.addresses());
        newlyLost.addAll(instance.excluded());
      }
    }
    if (!newlyLost.isEmpty()) {
      newlyLost.addAll(lostAddresses);
      lostAddresses = newlyLost;
      lostAtNanos = now.nanos();
    }
  }

  /**
   * Returns whether an instance has been MASTER and is BACKUP or in FAULT now. The director may
   * have missed a short time as MASTER, which then shows only in {@code masterTerms}, the number of
   * times that the instance has become MASTER.
   */
  private static boolean hasLost(VrrpStatus.Instance previous, VrrpStatus.Instance current) {
    return (current.state() == VrrpState.BACKUP || current.state() == VrrpState.FAULT)
        && (previous.state() == VrrpState.MASTER || current.masterTerms() > previous.masterTerms());
  }

  /**
   * Ends the winner's wait and the loser's sending when they are complete or have timed out.
   *
   * @param recheckRunning whether servers that are down are being checked again. The winner waits
   *     for that separately, because the checks may take longer than the loser's sending.
   */
  public void reconcile(boolean recheckRunning, ClockReading now) {
    if (wonAtNanos != ClockReading.NEVER) {
      boolean allReceived = true;
      for (Peer peer : peers.all()) {
        allReceived &= hasFinishedSending(peer);
      }
      if ((allReceived && !recheckRunning) || now.nanos() >= deadlineAfter(wonAtNanos)) {
        wonAtNanos = ClockReading.NEVER;
      }
    }
    if (lostAtNanos != ClockReading.NEVER
        && (now.nanos() >= deadlineAfter(lostAtNanos)
            || peers.all().stream()
                .allMatch(peer ->
                    peers.isSyncedPast(peer.outbound(), lostAtNanos + CONVERGENCE_NANOS)))) {
      lostAtNanos = ClockReading.NEVER;
      lostAddresses = Set.of();
    }
  }

  /**
   * Notes which peers are MASTER of the local masters' virtual routers. Called once a second.
   *
   * @param site this director's site, or null. Another site may have its own master of a VIP
   */
  public void tick(@Nullable String site, ClockReading now) {
    Map<Overlap, Long> next = new HashMap<>();
    for (VrrpStatus.Instance instance : status.instances()) {
      for (Peer peer : peers.electionPeers()) {
        if (instance.state() == VrrpState.MASTER && isMaster(peer, instance, site)) {
          var overlap = new Overlap(instance.name(), instance.masterTerms(), peer.address());
          next.put(overlap, overlaps.getOrDefault(overlap, now.nanos()));
        }
      }
    }
    overlaps = next;
    if (status.instances().stream().anyMatch(this::awaitsSuccessor)) {
      lostAtNanos = now.nanos();
    }
  }

  /** Until a peer takes a lost VIP, gateways keep sending its clients here. */
  private boolean awaitsSuccessor(VrrpStatus.Instance instance) {
    if (instance.state() == VrrpState.MASTER
        || Collections.disjoint(lostAddresses, instance.addresses())) {
      return false;
    }
    List<DirectorSummary.State> states =
        peers.electionPeers().stream()
            .flatMap(peer -> Stream.ofNullable(peer.summary()))
            .flatMap(summary -> summary.routers().stream())
            .filter(VrrpInstanceSummarizer.of(instance)::isSameVirtualRouter)
            .map(DirectorSummary.Router::state)
            .toList();
    return !states.isEmpty() && !states.contains(DirectorSummary.State.MASTER);
  }

  /** Instances in different VRFs can look alike, so all that match must be MASTER. */
  private static boolean isMaster(Peer peer, VrrpStatus.Instance instance, @Nullable String site) {
    DirectorSummary summary = peer.summary();
    return summary != null
        && (site == null || summary.site() == null || site.equals(summary.site()))
        && summary.routers().stream()
            .filter(VrrpInstanceSummarizer.of(instance)::isSameVirtualRouter)
            .map(DirectorSummary.Router::state)
            .distinct()
            .toList()
            .equals(List.of(DirectorSummary.State.MASTER));
  }

  /**
   * Returns the label of a peer that stays MASTER too, by the name of the local instance. The time
   * is that of the peer's data, so a slow link does not turn a move into a split brain.
   */
  public Map<String, String> otherMasters() {
    Map<String, String> labels = new HashMap<>();
    for (Peer peer : peers.electionPeers()) {
      overlaps.forEach((overlap, since) -> {
        if (overlap.peer.equals(peer.address())
            && peers.isSyncedPast(peer.inbound(), since + OVERLAP_NANOS)) {
          labels.putIfAbsent(overlap.instance, peer.label());
        }
      });
    }
    return labels;
  }

  /**
   * Returns whether a peer has finished sending, and all its connections are here. The peer reports
   * in its summary, the state that it publishes, whether it is still handing over. That summary may
   * date from before the split, because a broken link counts as connected until it times out. The
   * summary is therefore trusted only once the link has stayed in sync for longer than that
   * timeout.
   */
  private boolean hasFinishedSending(Peer peer) {
    DirectorSummary summary = peer.summary();
    return (summary == null || !summary.handingOver())
        && peers.isSyncedPast(peer.inbound(), wonAtNanos + SyncTiming.SILENCE_TIMEOUT_NANOS);
  }

  private long deadlineAfter(long startNanos) {
    return startNanos == ClockReading.NEVER
        ? ClockReading.NEVER
        : startNanos + peers.syncWait().toNanos();
  }

  /**
   * Returns the next time at which {@code sync_wait} ends the winner's wait or the loser's sending.
   */
  public long nextDeadline() {
    return Math.min(deadlineAfter(wonAtNanos), deadlineAfter(lostAtNanos));
  }

  /**
   * Returns the number of times that VRRP has won VIPs from a live master, as last reported to the
   * director.
   */
  public long dualMasterCount() {
    return status.dualMasterCount();
  }

  /** Returns whether connections of the losing master may still be on their way here. */
  public boolean isAwaitingLoserConnections() {
    return wonAtNanos != ClockReading.NEVER;
  }

  /** Returns the addresses that this director has lost, and whose connections it still sends. */
  public Set<InetAddress> lostAddresses() {
    return lostAddresses;
  }
}
