package dev.sluice.director.handover;

import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps two directors from giving their VIPs to each other at the same time.
 *
 * <p>A director publishes that it is leaving as soon as it evaluates a command, and looks at the
 * peers again just before it moves VIPs. Of two commands that cross, at least one therefore sees
 * the other. Both may be refused, but the directors need no agreement.
 */
final class ConcurrentHandoverRule {
  private final HandoverContext context;
  private List<InetAddress> drainedAtStart = List.of();

  ConcurrentHandoverRule(HandoverContext context) {
    this.context = context;
  }

  void onHandoverStarted() {
    drainedAtStart = drainedPeers();
  }

  /**
   * Returns whether the command must be evaluated again, because a peer has begun to leave, or has
   * completed a drain. The drain of a backup can end before its first summary arrives here.
   */
  boolean hasCrossed(@Nullable HandoverCommand command, HandoverPlan plan) {
    return mustWait(command)
        && (refusal(command, plan) != null || !drainedAtStart.containsAll(drainedPeers()));
  }

  private List<InetAddress> drainedPeers() {
    return context.peers().all().stream()
        .filter(HandoverContext::isDrained)
        .map(Peer::address)
        .toList();
  }

  private static boolean mustWait(@Nullable HandoverCommand command) {
    return command != null && command.movesAway() && !command.isForced();
  }

  /** Returns the refusal of an operator's command while a peer is leaving, and otherwise null. */
  @Nullable HandoverDecision refusal(@Nullable HandoverCommand command, HandoverPlan plan) {
    if (!mustWait(command)) {
      return null;
    }
    // VRRP moves VIPs only within a site, but routers and name servers move clients anywhere.
    List<Peer> successors =
        plan.drain() instanceof HandoverPlan.NoDrain
            ? context.peers().electionPeers()
            : context.peers().all();
    Peer leaving =
        successors.stream().filter(ConcurrentHandoverRule::isLeaving).findFirst().orElse(null);
    if (leaving == null) {
      return null;
    }
    String reason =
        leaving.label()
            + " is in the middle of a switchover or a drain: try again when it has ended"
            + HandoverMessages.FORCE_HINT;
    return command instanceof HandoverCommand.Switchover
        ? new HandoverDecision.Finish(
            new HandoverCommand.Switched(
                plan.groups().getFirst().response(MoveResult.REFUSED, reason)))
        : DrainDecisionFactory.refuse(reason);
  }

  private static boolean isLeaving(Peer peer) {
    DirectorSummary summary = peer.summary();
    return summary != null && summary.drainStatus() != null && summary.drainStatus().leaving();
  }
}
