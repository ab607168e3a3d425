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

  private final Peers peers;
  private VrrpStatus status = VrrpStatus.NONE;

  private long wonAt = Moment.NEVER;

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
    if (!peers.runs()) {
      return;
    }
    if (next.contests() > before.contests()) {
      wonAt = now.nanos();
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

  /** A director that hears late may not have seen its instance as MASTER at all. */
  private static boolean hasLost(VrrpStatus.Instance was, VrrpStatus.Instance is) {
    return is.state() == VrrpState.BACKUP
        && (was.state() == VrrpState.MASTER || is.terms() > was.terms());
  }

  /**
   * Ends what is over.
   *
   * @param rechecks whether servers that count as down are being tried again. That may outlast the
   *     loser's handover: an older release ends it after a second, and checks may be slow.
   */
  public void reconcile(boolean rechecks, Moment now) {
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
   * Whether a peer has nothing more to tell. What it said may be from before the split, until its
   * link has outlived the time in which a stalled one breaks.
   */
  private boolean hasSent(Peer peer) {
    DirectorSummary summary = peer.summary();
    return (summary == null || !summary.handsOver())
        && peers.isKnownAfter(peer.taking(), wonAt + Timing.SILENCE);
  }

  private long end(long since) {
    return since == Moment.NEVER ? Moment.NEVER : since + peers.syncWait().toNanos();
  }

  /** When {@code sync_wait} ends a part. */
  public long nextDeadline() {
    return Math.min(end(wonAt), end(lostAt));
  }

  /** The contests that the director has heard of. */
  public long count() {
    return status.contests();
  }

  /** Whether a loser's connections may still be on their way here. */
  public boolean awaitsLoser() {
    return wonAt != Moment.NEVER;
  }

  /** The addresses that this director has lost, and whose connections it still sends. */
  public Set<InetAddress> lost() {
    return lost;
  }
}
