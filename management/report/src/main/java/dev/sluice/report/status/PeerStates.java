package dev.sluice.report.status;

import dev.sluice.api.config.DriftState;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.SyncState;
import dev.sluice.director.DirectorView;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.cluster.Routers;
import dev.sluice.director.override.DrainedMachines;
import dev.sluice.director.peer.PeerProblems;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.ServiceHealth;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Says how each peer stands, from what it reports and from what VRRP hears. */
final class PeerStates {
  private final List<Peer> peers;
  private final DirectorView view;

  /** Those of them that may share our VRRP instances. */
  private final List<Peer> election;

  PeerStates(List<Peer> peers, DirectorView view) {
    this.peers = peers;
    this.view = view;
    this.election = Peers.ofElection(peers, view.configuration().cluster());
  }

  PeerState of(Peer peer) {
    DirectorSummary summary = peer.summary();
    PeerReport report = summary == null ? null : summary.report();
    List<String> drifted = summary == null ? null : view.drifted(peer.address());
    SyncState sync = sync(peer);
    return new PeerState(
        peer.name(),
        report == null || report.version().isEmpty() ? null : report.version(),
        peer.site(),
        sync,
        text(peer, sync),
        drifted == null
            ? DriftState.UNKNOWN
            : drifted.isEmpty() ? DriftState.SAME : DriftState.DIFFERENT,
        drifted == null ? 0 : drifted.size(),
        report == null ? List.of() : report.trouble(),
        report == null || report.troubleCount() < 0 ? null : report.troubleCount(),
        view.instances().stream().filter(i -> isBackup(peer, i)).map(Instance::name).toList(),
        report == null ? List.of() : PeerProblems.in(report));
  }

  private SyncState sync(Peer peer) {
    Stage taking = peer.taking().stage();
    Stage giving = peer.giving().stage();
    if (!peer.tried()) {
      return SyncState.CONNECTING;
    }
    if (taking == Stage.APART || giving == Stage.APART) {
      return isDown(peer) ? SyncState.DOWN : SyncState.ONE_WAY;
    }
    if (peer.taking().defect() != null || peer.giving().defect() != null) {
      return SyncState.BEHIND;
    }
    return taking == Stage.IN_STEP && giving == Stage.IN_STEP
        ? SyncState.IN_SYNC
        : SyncState.SYNCING;
  }

  private String text(Peer peer, SyncState sync) {
    return switch (sync) {
      case IN_SYNC -> "in sync";
      case BEHIND ->
          peer.giving().defect() != null
              ? "not in sync: it " + peer.giving().defect()
              : "not in sync: this director " + peer.taking().defect();
      case DOWN -> down(peer);
      case ONE_WAY ->
          "not in sync: "
              + (peer.taking().stage() == Stage.APART
                  ? peer.taking().reason()
                  : "it does not receive this director's connections");
      case CONNECTING, SYNCING, UNRECOGNIZED -> sync.word();
    };
  }

  /** Whether there is no sign of life from a peer: it may also just be out of reach for sync. */
  boolean isDown(Peer peer) {
    return peer.tried()
        && peer.taking().stage() == Stage.APART
        && peer.giving().stage() == Stage.APART
        && (peer.absence() == null || !peer.absence().refused())
        && !advertises(peer);
  }

  /** Whether its VRRP adverts arrive. */
  boolean advertises(Peer peer) {
    return view.instances().stream().anyMatch(instance -> follows(instance, peer));
  }

  /** In a pair the master is the peer, also if adverts come from another of its addresses. */
  private boolean follows(Instance instance, Peer peer) {
    return instance.state() == VrrpState.BACKUP
        && instance.masterPriority() > 0
        && (election.equals(List.of(peer)) || peer.address().equals(instance.master()));
  }

  /** A backup sends no adverts, so a dead one cannot be told from one behind a firewall. */
  String down(Peer peer) {
    String name = peer.name() == null ? Addresses.text(peer.address()) : peer.name();
    boolean alone =
        peers.stream().allMatch(this::isDown)
            || (election.contains(peer) && view.instances().stream().anyMatch(this::lacksBackup));
    return name
        + " does not answer on the sync port"
        + (alone ? ": there is no known backup that could take over from this director" : "");
  }

  private boolean lacksBackup(Instance instance) {
    return instance.state() == VrrpState.MASTER
        && election.stream()
            .allMatch(
                peer -> isDown(peer) || (peer.summary() != null && !isBackup(peer, instance)));
  }

  /** One of the first release does not tell of its instances, and is trusted. */
  private boolean isBackup(Peer peer, Instance instance) {
    if (!election.contains(peer)) {
      return false;
    }
    DirectorSummary summary = peer.summary();
    if (summary == null) {
      return peer.taking().stage() == Stage.IN_STEP;
    }
    DirectorSummary.Router ours = Routers.of(instance);
    return unforwarded(summary, instance) == null
        && summary.routers().stream()
            .anyMatch(r -> r.state() == DirectorSummary.State.BACKUP && r.isSame(ours));
  }

  private static @Nullable InetAddress unforwarded(DirectorSummary peer, Instance instance) {
    ServiceHealth health = peer.health();
    return health == null || health.unforwarded().isEmpty()
        ? null
        : Stream.concat(instance.addresses().stream(), instance.excluded().stream())
            .filter(health.unforwarded()::contains)
            .findFirst()
            .orElse(null);
  }

  /** Why a peer would not safely take over from this MASTER; null: it would, or does not say. */
  @Nullable Diagnosis unfitness(Peer peer) {
    DirectorSummary summary = peer.summary();
    if (summary == null || !election.contains(peer)) {
      return null;
    }
    boolean backsUp = false;
    for (Instance instance : view.instances()) {
      if (instance.state() == VrrpState.MASTER) {
        DirectorSummary.Router theirs =
            summary.routers().stream()
                .filter(Routers.of(instance)::isSame)
                .findFirst()
                .orElse(null);
        InetAddress address = unforwarded(summary, instance);
        if (address != null || (theirs != null && theirs.state() == DirectorSummary.State.FAULT)) {
          return new Diagnosis(
              peer.label()
                  + (address != null
                      ? " cannot forward " + Addresses.text(address)
                      : " is in FAULT for " + instance.name())
                  + (lacksBackup(instance) ? ": there is no working backup" : ""),
              "run 'sluice status' on " + Addresses.text(peer.address()) + " to see why");
        }
        backsUp |= theirs != null;
      }
    }
    return backsUp && summary.standing() != null && summary.standing().drained()
        ? new Diagnosis(
            peer.label() + " is drained, so it may not be ready to take over",
            "when the work on it is done, "
                + DrainedMachines.remedy(view.configuration(), view.overrides(), peer))
        : null;
  }
}
