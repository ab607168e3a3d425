package dev.sluice.director.cluster;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.director.peer.ConnectionGate;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.HandoverNotice;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.SyncSnapshot.Way;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The peers of {@code connection_sync}, as they were heard of last. */
public final class Peers {
  private final Outbox out;
  private @Nullable ConnectionSync configured;
  private @Nullable ConnectionSync running;
  private @Nullable Cluster cluster;
  private boolean reconfigured;
  private List<Peer> all = List.of();
  private List<InetAddress> unnamed = List.of();
  private long heardAt;

  /** Those that are on standby by a switchover, which their summary calls drained, too. */
  private final Set<InetAddress> switchedOver = new HashSet<>();

  /** Begins without {@code connection_sync}. */
  public Peers(Outbox out) {
    this.out = out;
  }

  /** Takes the running configuration. */
  public void configure(Configuration next, boolean canShare) {
    cluster = next.cluster();
    configured = next.connectionSync();
    running = canShare ? configured : null;
    reconfigured = true;
  }

  /** Applies the block. Each reload does, as that reads the key again. */
  public void reconcile() {
    if (reconfigured) {
      reconfigured = false;
      out.add(new Effect.ConfigureSync(running));
    }
  }

  /** Takes the state of all peers. */
  public void on(Input.Peers input, Moment now) {
    all = running == null ? List.of() : input.peers();
    unnamed = running == null ? List.of() : input.unnamed();
    heardAt = now.nanos();
    all.forEach(this::followStandby);
  }

  private void followStandby(Peer peer) {
    DirectorSummary its = peer.summary();
    if (its == null) {
      return;
    }
    HandoverNotice notice = its.handover();
    if (notice != null && notice.isDrain()) {
      switchedOver.remove(peer.address());
    } else if (its.standing() != null && !its.standing().drained()) {
      boolean leaves = notice != null && !notice.returning();
      boolean _ = leaves ? switchedOver.add(peer.address()) : switchedOver.remove(peer.address());
    }
  }

  /** Whether this daemon has seen a peer go on standby by a switchover, and no drain since. */
  public boolean hasSwitchedOver(Peer peer) {
    return switchedOver.contains(peer.address());
  }

  /** The block of the configuration, whether it runs or not; null: there is none. */
  public @Nullable ConnectionSync configured() {
    return configured;
  }

  /** Whether connections are shared. */
  public boolean runs() {
    return running != null;
  }

  /** {@code sync_wait}; zero where connections are not shared. */
  public Duration syncWait() {
    return running == null ? Duration.ZERO : running.syncWait();
  }

  /** All of them. */
  public List<Peer> all() {
    return all;
  }

  /** Those that may share VRRP instances with this director: all but those of other sites. */
  public List<Peer> ofElection() {
    return ofElection(all, cluster);
  }

  /** The same of any peers. */
  public static List<Peer> ofElection(List<Peer> peers, @Nullable Cluster cluster) {
    return cluster == null
        ? peers
        : peers.stream().filter(p -> !cluster.electsElsewhere(p.address(), p.name())).toList();
  }

  /** Directors that take our connections and have no peer line. */
  public List<InetAddress> unnamed() {
    return unnamed;
  }

  /** Whether the connections of the others are not all known here. */
  public boolean awaitsConnections() {
    return runs() && ConnectionGate.awaits(all);
  }

  /** Whether there are peers and none is reached, as when this director is cut off. */
  public boolean areAllApart() {
    for (Peer peer : all) {
      if (peer.taking().stage() != Stage.APART) {
        return false;
      }
    }
    return !all.isEmpty();
  }

  /** Whether a peer says that addresses change hands. */
  public boolean anyHandsOver() {
    for (Peer peer : all) {
      if (peer.summary() != null && peer.summary().handsOver()) {
        return true;
      }
    }
    return false;
  }

  /** Whether the receiving side of a direction has all connections of a moment, and later ones. */
  public boolean isKnownAfter(Way way, long nanos) {
    Duration behind = way.behind();
    return way.stage() == Stage.IN_STEP && behind != null && heardAt - behind.toNanos() > nanos;
  }
}
