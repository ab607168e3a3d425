package dev.sluice.director.cluster;

import dev.sluice.director.port.Moment;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.machine.Timing;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Keeps connections when an address moves between two living directors without an order: a split
 * heals, a frozen master wakes, a backup preempts. The loser goes on sending its connections, and
 * the winner resets none until it has them and has tried its servers again. Both end after {@code
 * sync_wait}.
 */
public final class Contest {
  /**
   * How long gateways and routers may take to follow a move. A gateway may also miss the first
   * gratuitous ARP; the second comes after five seconds.
   */
  public static final long FOLLOWING_NANOS = 7 * Moment.SECOND;

  /** A loser hands over for longer than this, also one of an older release. */
  private static final long SHORTEST_HANDOVER_NANOS = Moment.SECOND / 2;

  /** Directors that are elected together have heard each other within this time. */
  private static final long CROSSING_NANOS = Moment.SECOND / 10;

  private final Peers peers;
  private VrrpStatus status = VrrpStatus.NONE;

  private long wonAt = Moment.NEVER;

  /** The peers that have said since then that they hand addresses over. */
  private final Set<InetAddress> handingOver = new HashSet<>();

  private boolean electing;
  private long electedUntil = Moment.NEVER;

  private long lostAt = Moment.NEVER;
  private Set<InetAddress> lost = Set.of();

  /** Begins without a contest. */
  public Contest(Peers peers) {
    this.peers = peers;
  }

  /** Takes the states of the VRRP instances. */
  public void on(VrrpStatus next, Moment now) {
    VrrpStatus before = status;
    status = next;
    boolean open = next.instances().stream().anyMatch(Contest::awaitsElection);
    if (electing != open) {
      electedUntil = open ? end(now.nanos()) : now.nanos() + CROSSING_NANOS;
    }
    electing = open;
    if (!peers.runs()) {
      return;
    }
    if (next.contests() > before.contests()) {
      wonAt = now.nanos();
      handingOver.clear();
    }
    Map<String, VrrpStatus.Instance> earlier = new HashMap<>();
    before.instances().forEach(instance -> earlier.put(instance.name(), instance));
    Set<InetAddress> gone = new HashSet<>();
    for (VrrpStatus.Instance instance : next.instances()) {
      VrrpStatus.Instance was = earlier.get(instance.name());
      if (was != null && hasLost(was, instance)) {
        gone.addAll(instance.addresses());
        gone.addAll(instance.excluded());
      }
    }
    if (!gone.isEmpty()) {
      gone.addAll(lost);
      lost = gone;
      lostAt = now.nanos();
    }
  }

  private static boolean awaitsElection(VrrpStatus.Instance instance) {
    return instance.state() == VrrpState.BACKUP && instance.master() == null;
  }

  /** A director that hears late may not have seen its instance as MASTER at all. */
  private static boolean hasLost(VrrpStatus.Instance was, VrrpStatus.Instance is) {
    return is.state() == VrrpState.BACKUP
        && (was.state() == VrrpState.MASTER || is.terms() > was.terms());
  }

  /**
   * Ends what is over.
   *
   * @param rechecks whether servers that count as down are being tried again
   */
  public void reconcile(boolean rechecks, Moment now) {
    if (now.nanos() >= electedUntil) {
      electedUntil = Moment.NEVER;
    }
    if (wonAt != Moment.NEVER) {
      boolean known = true;
      for (Peer peer : peers.all()) {
        known &= hasSent(peer);
      }
      if ((known && !rechecks) || now.nanos() >= end(wonAt)) {
        wonAt = Moment.NEVER;
      }
    }
    if (lostAt != Moment.NEVER
        && (now.nanos() >= end(lostAt)
            || peers.all().stream()
                .allMatch(peer -> peers.isKnownAfter(peer.giving(), lostAt + FOLLOWING_NANOS)))) {
      lostAt = Moment.NEVER;
      lost = Set.of();
    }
  }

  /**
   * Whether a peer has nothing more to tell. What it said may be from before the split, unless it
   * has handed over since, or its link has outlived the time in which a stalled one breaks.
   */
  private boolean hasSent(Peer peer) {
    DirectorSummary summary = peer.summary();
    if (summary != null && summary.handsOver()) {
      handingOver.add(peer.address());
      return false;
    }
    // An earlier end belongs to an earlier handover, whose news a frozen daemon reads only now.
    long after =
        wonAt + (handingOver.contains(peer.address()) ? SHORTEST_HANDOVER_NANOS : Timing.SILENCE);
    return peers.isKnownAfter(peer.taking(), after) && (summary == null || !isRival(summary));
  }

  private boolean isRival(DirectorSummary peer) {
    List<DirectorSummary.Router> masters =
        peer.routers().stream().filter(r -> r.state() == DirectorSummary.State.MASTER).toList();
    return !masters.isEmpty()
        && status.instances().stream()
            .filter(instance -> instance.state() == VrrpState.MASTER)
            .map(Routers::of)
            .anyMatch(ours -> masters.stream().anyMatch(ours::isSame));
  }

  private long end(long since) {
    return since == Moment.NEVER ? Moment.NEVER : since + peers.syncWait().toNanos();
  }

  /** When {@code sync_wait} ends a part. */
  public long nextDeadline() {
    return Math.min(electedUntil, Math.min(end(wonAt), end(lostAt)));
  }

  /** The contests that the director has heard of. */
  public long count() {
    return status.contests();
  }

  /** Whether a loser's connections may still be on their way here. */
  public boolean awaitsLoser() {
    return wonAt != Moment.NEVER;
  }

  /**
   * Whether a peer may be elected at the same moment: no master's advert has aligned the timers.
   */
  boolean mayTie() {
    return electedUntil != Moment.NEVER;
  }

  /** The addresses that this director has lost, and whose connections it still sends. */
  public Set<InetAddress> lost() {
    return lost;
  }
}
