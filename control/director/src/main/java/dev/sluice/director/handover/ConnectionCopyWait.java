package dev.sluice.director.handover;

import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.director.cluster.DualMasterTracker;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.handover.HandoverStage.Copying;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.port.HandoverCommand.Outcome;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Delays the response to a planned move on IPVS until the new master has the youngest connections.
 * The kernel reports these only after the move, and they break when the new master stops holding
 * back its resets. {@link Handover} uses this class for its stage {@link Copying}.
 */
final class ConnectionCopyWait {
  /** A link's state reaches the director late, so it must show a moment well after the move. */
  private static final long MARGIN_NANOS = ClockReading.SECOND / 5;

  private ConnectionCopyWait() {}

  /** Returns the stage for a move that has just ended. It may have no peer to wait for. */
  static Copying start(
      HandoverContext context, HandoverPlan plan, Outcome outcome, boolean ipvs, long now) {
    boolean ofOtherSite =
        plan.drain() instanceof HandoverPlan.SiteDrain
            && !plan.drainsDirectorIn(context.drains().siteName());
    boolean waits = ipvs && context.peers().carriesConnections() && !ofOtherSite;
    List<InetAddress> peers =
        waits && hasMovedClients(outcome) ? context.essentialPeers(plan) : List.of();
    long resetHoldNanos =
        Math.max(context.peers().syncWait().toNanos(), DualMasterTracker.CONVERGENCE_NANOS);
    return new Copying(outcome, peers, plan.isReturn(), now + MARGIN_NANOS, now + resetHoldNanos);
  }

  private static boolean hasMovedClients(Outcome outcome) {
    return switch (outcome) {
      case HandoverCommand.Switched(SwitchoverAnswer move) -> move.result() == MoveResult.DONE;
      case HandoverCommand.Drained(DirectorAnswer drain) ->
          drain.result() == MoveResult.DONE
              && (!drain.announced().isEmpty()
                  || drain.moves().stream().anyMatch(move -> move.result() == MoveResult.DONE));
      case HandoverCommand.Failed _ -> false;
    };
  }

  /** Returns the command's response, or null while the connections may still arrive in time. */
  static @Nullable Outcome outcome(Copying copying, PeerTracker peers, long now) {
    String behind =
        peers.all().stream()
            .filter(peer -> copying.peers().contains(peer.address()))
            .filter(peer ->
                !peers.isSyncedPast(
                    copying.isReturn() ? peer.inbound() : peer.outbound(), copying.since()))
            .map(Peer::label)
            .collect(Collectors.joining(", "));
    if (behind.isEmpty() || now < copying.deadline()) {
      return behind.isEmpty() ? copying.outcome() : null;
    }
    String missing =
        "the youngest connections were not copied %s %s in time, and may break: see 'sluice get peers', and raise sync_wait for a large table"
            .formatted(copying.isReturn() ? "from" : "to", behind);
    return switch (copying.outcome()) {
      case HandoverCommand.Switched(SwitchoverAnswer move) ->
          new HandoverCommand.Switched(move.asIncomplete(missing));
      case HandoverCommand.Drained(DirectorAnswer drain) ->
          new HandoverCommand.Drained(drain.asIncomplete(missing));
      case HandoverCommand.Failed failed -> failed;
    };
  }
}
