package dev.sluice.director.handover;

import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Order;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.HandoverNotice;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.PlannedMove;
import dev.sluice.vrrp.VrrpStatus;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the cause of the current handover, such as "switchover by alice", so that both directors
 * can log it with their VRRP transitions.
 *
 * <p>The cause reaches the peers as a {@link HandoverNotice} in this director's sync summary, and
 * the local VRRP driver as a {@link PlannedMove}. {@link Handover} owns the instance and calls it
 * on the core thread.
 */
final class HandoverNotices {
  /**
   * The notice outlives the handover by this time, so that its withdrawal cannot overtake the last
   * advert.
   */
  private static final long GRACE_PERIOD_NANOS = Moment.SECOND;

  /**
   * The notice of this director's latest handover, or null if it has expired or the handover moves
   * no instance.
   */
  private @Nullable HandoverNotice localNotice;

  private long endedAt = Moment.NEVER;

  /**
   * Creates the notice for a handover that this director starts.
   *
   * @param command the operator's command, or null for an automatic handover
   */
  void onHandoverStarted(@Nullable Order command, HandoverPlan plan) {
    Set<Integer> routerIds =
        plan.groups().stream()
            .flatMap(group -> group.members().stream())
            .map(VrrpStatus.Instance::virtualRouterId)
            .collect(Collectors.toSet());
    boolean returning = plan.isReturn();
    localNotice =
        routerIds.isEmpty()
            ? null
            : new HandoverNotice(describeCause(command, returning), returning, routerIds);
    endedAt = Moment.NEVER;
  }

  /**
   * Returns a notice for a command that is still being evaluated.
   *
   * <p>Peers that are still prepared from the previous handover are not waited for again, so a
   * notice sent after the evaluation could arrive later than the advert. This early notice travels
   * with the health request, to which the peers must respond first.
   *
   * @param instances all instances that might move
   * @return the notice, or null if the command moves nothing
   */
  static @Nullable HandoverNotice earlyNotice(Order command, List<VrrpStatus.Instance> instances) {
    return switch (command) {
      case Order.Switchover s ->
          s.dryRun() ? null : noticeFor(command, s.order().back(), instances);
      case Order.DrainDirector d ->
          d.order().dryRun() ? null : noticeFor(command, d.order().back(), instances);
      case Order.DrainSite s ->
          s.order().dryRun() ? null : noticeFor(command, s.order().back(), instances);
    };
  }

  private static @Nullable HandoverNotice noticeFor(
      Order command, boolean returning, List<VrrpStatus.Instance> instances) {
    Set<Integer> routerIds =
        instances.stream().map(VrrpStatus.Instance::virtualRouterId).collect(Collectors.toSet());
    return routerIds.isEmpty()
        ? null
        : new HandoverNotice(describeCause(command, returning), returning, routerIds);
  }

  private static String describeCause(@Nullable Order command, boolean returning) {
    return switch (command) {
      case null -> "automatic handover";
      case Order.Switchover s -> switchoverBy(s.order().by());
      case Order.DrainDirector d ->
          switchoverBy(d.order().by()) + HandoverNotice.drainSuffix("director", returning);
      case Order.DrainSite s ->
          switchoverBy(s.order().by()) + HandoverNotice.drainSuffix("site " + s.site(), returning);
    };
  }

  private static String switchoverBy(@Nullable String author) {
    return PlannedMove.SWITCHOVER + (author == null ? "" : " by " + author);
  }

  /**
   * Drops the notice once the handover and the grace period are over. The director's tick of one
   * second is precise enough for this.
   */
  void expire(BooleanSupplier inProgress, Moment now) {
    if (localNotice != null && endedAt == Moment.NEVER && !inProgress.getAsBoolean()) {
      endedAt = now.nanos();
    }
    if (endedAt != Moment.NEVER && now.nanos() - endedAt >= GRACE_PERIOD_NANOS) {
      localNotice = null;
    }
  }

  /** Returns the notice to publish to the peers, or null if there is none. */
  @Nullable HandoverNotice notice() {
    return localNotice;
  }

  /**
   * Returns the cause that VRRP should log: this director's running handover, or else a peer's.
   * Returns null if there is neither.
   */
  @Nullable PlannedMove plannedMove(List<Peer> peers) {
    if (localNotice != null && endedAt == Moment.NEVER) {
      return new PlannedMove(
          localNotice.reason(), localNotice.returning(), localNotice.routerIds());
    }
    for (Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      HandoverNotice peerNotice = summary == null ? null : summary.handover();
      if (summary != null && peerNotice != null) {
        // The direction is reversed: addresses that return to the peer leave this director.
        return new PlannedMove(
            peerNotice.reason() + " on " + summary.name(),
            !peerNotice.returning(),
            peerNotice.routerIds());
      }
    }
    return null;
  }
}
