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

/** Who has asked for a handover, so that both directors can log it as the cause. */
final class MoveReasons {
  /** Peers are told a little longer: the end of the notice must not overtake the last advert. */
  private static final long GRACE_NANOS = Moment.SECOND;

  /** Of our last handover; null: it is over, or moves no instance. */
  private @Nullable HandoverNotice own;

  private long endedAt = Moment.NEVER;

  /**
   * This director begins a handover.
   *
   * @param order null: it gives way by itself
   */
  void begin(@Nullable Order order, Plan plan) {
    Set<Integer> ids =
        plan.groups().stream()
            .flatMap(group -> group.members().stream())
            .map(VrrpStatus.Instance::virtualRouterId)
            .collect(Collectors.toSet());

    boolean back = plan.comesBack();
    own = ids.isEmpty() ? null : new HandoverNotice(reason(order, back), back, ids);
    endedAt = Moment.NEVER;
  }

  /**
   * What to tell peers while an order is still judged. Peers that are prepared from the last
   * handover are not waited for again, so a later notice could arrive after the advert. This one
   * travels with the question that they must answer first.
   *
   * @param instances all that might move
   * @return null: the order moves nothing
   */
  static @Nullable HandoverNotice ahead(Order order, List<VrrpStatus.Instance> instances) {
    return switch (order) {
      case Order.Switchover s -> s.dryRun() ? null : ahead(order, s.order().back(), instances);
      case Order.DrainDirector d ->
          d.order().dryRun() ? null : ahead(order, d.order().back(), instances);
      case Order.DrainSite s ->
          s.order().dryRun() ? null : ahead(order, s.order().back(), instances);
    };
  }

  private static @Nullable HandoverNotice ahead(
      Order order, boolean back, List<VrrpStatus.Instance> instances) {
    Set<Integer> ids =
        instances.stream().map(VrrpStatus.Instance::virtualRouterId).collect(Collectors.toSet());
    return ids.isEmpty() ? null : new HandoverNotice(reason(order, back), back, ids);
  }

  private static String reason(@Nullable Order order, boolean back) {
    return switch (order) {
      case null -> "automatic handover";
      case Order.Switchover s -> by(s.order().by());
      case Order.DrainDirector d ->
          by(d.order().by()) + HandoverNotice.drainSuffix("director", back);
      case Order.DrainSite s ->
          by(s.order().by()) + HandoverNotice.drainSuffix("site " + s.site(), back);
    };
  }

  /** Forgets our handover once it is over; the director's tick of each second is soon enough. */
  void reconcile(BooleanSupplier underWay, Moment now) {
    if (own != null && endedAt == Moment.NEVER && !underWay.getAsBoolean()) {
      endedAt = now.nanos();
    }
    if (endedAt != Moment.NEVER && now.nanos() - endedAt >= GRACE_NANOS) {
      own = null;
    }
  }

  /** What peers are told; null: nothing. */
  @Nullable HandoverNotice notice() {
    return own;
  }

  private static String by(@Nullable String author) {
    return PlannedMove.SWITCHOVER + (author == null ? "" : " by " + author);
  }

  /** What VRRP is to know: our own handover, else a peer's; null: there is none. */
  @Nullable PlannedMove forVrrp(List<Peer> peers) {
    if (own != null && endedAt == Moment.NEVER) {
      return new PlannedMove(own.reason(), own.returning(), own.routerIds());
    }
    for (Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      HandoverNotice theirs = summary == null ? null : summary.handover();
      if (summary != null && theirs != null) {
        return new PlannedMove(
            theirs.reason() + " on " + summary.name(), !theirs.returning(), theirs.routerIds());
      }
    }
    return null;
  }
}
