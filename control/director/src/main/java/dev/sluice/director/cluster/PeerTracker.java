package dev.sluice.director.cluster;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.director.peer.ConnectionSyncGate;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.SyncDaemon;
import dev.sluice.sync.HandoverNotice;
import dev.sluice.sync.SyncSnapshot.Direction;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds the latest known state of the peers, the other directors that {@code connection_sync}
 * connects to. Each {@link Peer} has the state of the inbound and the outbound sync link, and the
 * <em>summary</em> in which the peer describes its own state. A link is disconnected ({@code
 * APART}), catching up ({@code SNAPSHOT}) or in sync ({@code IN_STEP}). The summary is null while
 * the peer is disconnected or has not sent one.
 *
 * <p>The sync driver delivers the state of all peers as {@link DirectorInput.Peers}, and the other
 * parts of the director query it here. This class also emits the effect that configures the driver.
 * It runs on the core thread.
 */
public final class PeerTracker {
  private final EffectOutbox out;

  /** The settings in effect, or null if sync is not configured. */
  private @Nullable ConnectionSync activeSettings;

  private SyncDaemon syncDaemon = SyncDaemon.NONE;
  private boolean syncDaemonSends;

  private @Nullable Cluster cluster;
  private boolean reconfigured;
  private List<Peer> all = List.of();

  /** Kept, because each round asks many times, and each peer needs a search of the cluster. */
  private List<Peer> electionPeers = List.of();

  private List<InetAddress> unlisted = List.of();
  private long updatedAtNanos;

  /** When an update last replaced a state in which a link was catching up. */
  private long caughtUpAtNanos = Long.MIN_VALUE;

  /**
   * The peers that are on standby: they have handed their VIPs over in a switchover, and do not
   * preempt. Their summary shows them as drained, just as after {@code drain director}, so only the
   * notice that they published during the move distinguishes the two cases.
   */
  private final Set<InetAddress> switchedOver = new HashSet<>();

  /** The peers whose last summary said that they are drained. */
  private final Set<InetAddress> drained = new HashSet<>();

  public PeerTracker(EffectOutbox out) {
    this.out = out;
  }

  /**
   * Applies a new configuration.
   *
   * @param carries false if {@code lvs_sync_daemon} carries the connections instead of the link
   */
  public void configure(Configuration next, boolean carries) {
    cluster = next.cluster();
    electionPeers = electionPeers(all, cluster);
    activeSettings = next.connectionSync();
    syncDaemon =
        !carries
            ? SyncDaemon.INSTEAD_OF_LINK
            : next.hasSyncDaemon() ? SyncDaemon.BESIDE_LINK : SyncDaemon.NONE;
    reconfigured = true;
  }

  /**
   * Sends the {@code connection_sync} settings to the driver after every reload. Unchanged settings
   * are sent, too, because the driver then reads the key again.
   */
  public void reconcile() {
    if (reconfigured) {
      reconfigured = false;
      out.add(new DirectorEffect.ConfigureSync(activeSettings));
    }
  }

  /** Replaces the state of all peers. */
  public void on(DirectorInput.Peers input, ClockReading now) {
    caughtUpAtNanos = isCatchingUp() ? now.nanos() : caughtUpAtNanos;
    all = activeSettings == null ? List.of() : input.peers();
    electionPeers = electionPeers(all, cluster);
    unlisted = activeSettings == null ? List.of() : input.unlisted();
    updatedAtNanos = now.nanos();
    all.forEach(this::updateStandby);
  }

  private void updateStandby(Peer peer) {
    DirectorSummary summary = peer.summary();
    if (summary == null) {
      return;
    }
    boolean isDrained = summary.drainStatus() != null && summary.drainStatus().drained();
    boolean _ = isDrained ? drained.add(peer.address()) : drained.remove(peer.address());
    HandoverNotice notice = summary.handover();
    if (notice != null && notice.kind() == HandoverNotice.Kind.DRAIN) {
      switchedOver.remove(peer.address());
    } else if (summary.drainStatus() != null && !summary.drainStatus().drained()) {
      boolean leaving = notice != null && !notice.returning();
      boolean _ = leaving ? switchedOver.add(peer.address()) : switchedOver.remove(peer.address());
    }
  }

  /**
   * Returns whether this daemon has seen the peer go on standby by a switchover, and has seen no
   * drain since.
   */
  public boolean hasSwitchedOver(Peer peer) {
    return switchedOver.contains(peer.address());
  }

  /**
   * Returns whether a peer is drained, or was so when it fell silent, since its routes may remain.
   */
  public boolean isAnyDrained() {
    return !drained.isEmpty() && all.stream().anyMatch(peer -> drained.contains(peer.address()));
  }

  /** Returns whether connection sync runs. */
  public boolean isSyncRunning() {
    return activeSettings != null;
  }

  /** Returns whether a link that is in sync proves that its receiver has the connections. */
  public boolean carriesConnections() {
    return isSyncRunning() && syncDaemon != SyncDaemon.INSTEAD_OF_LINK;
  }

  /** Returns how this director uses {@code lvs_sync_daemon}. */
  public SyncDaemon syncDaemon() {
    return syncDaemon;
  }

  /**
   * Returns whether the link's state has a say in planned moves. Beside {@code lvs_sync_daemon} it
   * has none while no peer answers, because that daemon then still carries the connections.
   */
  public boolean decidesMoves() {
    return carriesConnections() || (!all.isEmpty() && !areAllDisconnected());
  }

  /** Records whether {@code lvs_sync_daemon} is sending this director's connections. */
  public void syncDaemonSends(boolean sending) {
    syncDaemonSends = sending;
  }

  /**
   * Returns whether only {@code lvs_sync_daemon} gives the backups this director's connections. Its
   * protocol has no replies, so nothing is known about the backups.
   */
  public boolean reliesOnSyncDaemon() {
    return syncDaemonSends && !decidesMoves();
  }

  /** Returns {@code sync_wait}, or zero if connection sync does not run. */
  public Duration syncWait() {
    return activeSettings == null ? Duration.ZERO : activeSettings.syncWait();
  }

  /** Returns all peers, whether or not they are connected. */
  public List<Peer> all() {
    return all;
  }

  /**
   * Returns the peers that may take part in our VRRP elections, which excludes the peers in other
   * sites.
   */
  public List<Peer> electionPeers() {
    return electionPeers;
  }

  /** Returns those of the given peers that may take part in our VRRP elections. */
  public static List<Peer> electionPeers(List<Peer> peers, @Nullable Cluster cluster) {
    return cluster == null
        ? peers
        : peers.stream().filter(p -> !cluster.isInOtherSite(p.address(), p.name())).toList();
  }

  /**
   * Returns those of the given peers that are in this site, or all of them if none is. Clients stay
   * in a site while one of its directors serves them, so other sites have no say in such a move.
   */
  public List<Peer> nearest(List<Peer> candidates) {
    List<Peer> ofThisSite = electionPeers(candidates, cluster);
    return ofThisSite.isEmpty() ? candidates : ofThisSite;
  }

  /** Returns the peers without a summary that belong to a site, or whose site is unknown. */
  public List<Peer> unreachablePeersOf(String site) {
    return all.stream()
        .filter(peer -> peer.summary() == null && peer.inbound().stage() != Stage.IN_STEP)
        .filter(peer -> !peer.isSelf() && site.equals(siteOf(peer).orElse(site)))
        .toList();
  }

  private Optional<String> siteOf(Peer peer) {
    return Optional.ofNullable(cluster)
        .flatMap(directors -> directors.entryOf(peer.address(), peer.name()))
        .map(Cluster.Director::site)
        .or(() -> Optional.ofNullable(peer.site()));
  }

  /** Returns the directors that receive our connections but have no {@code peer} line here. */
  public List<InetAddress> unlisted() {
    return unlisted;
  }

  /** Returns whether this director still lacks some of the peers' connections. */
  public boolean awaitsConnections() {
    return isSyncRunning() && ConnectionSyncGate.awaitsConnections(all);
  }

  /**
   * Returns whether there are peers and none is connected, as when this director is cut off from
   * the network.
   */
  public boolean areAllDisconnected() {
    for (Peer peer : all) {
      if (peer.inbound().stage() != Stage.APART) {
        return false;
      }
    }
    return !all.isEmpty();
  }

  /** Returns whether a link has been copying a whole table, or lagging, after the given time. */
  public boolean wasCatchingUpAfter(long nanos) {
    return caughtUpAtNanos > nanos || isCatchingUp();
  }

  private boolean isCatchingUp() {
    for (Peer peer : all) {
      if (peer.inbound().isCatchingUp() || peer.outbound().isCatchingUp()) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether any peer reports a handover of VIPs. */
  public boolean isAnyHandingOver() {
    for (Peer peer : all) {
      if (peer.summary() != null && peer.summary().handingOver()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether a link is in sync, and its receiving end has all connections that existed at
   * some point after the given monotonic time. That point is the time of the last update minus the
   * link's lag.
   */
  public boolean isSyncedPast(Direction link, long nanos) {
    Duration behind = link.behind();
    return link.stage() == Stage.IN_STEP
        && behind != null
        && updatedAtNanos - behind.toNanos() > nanos;
  }
}
