package dev.sluice.director.handover;

import dev.sluice.announce.router.RouterView;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Order;
import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The answers to orders that were carried out. */
final class Outcomes {

  private Outcomes() {}

  /**
   * What has become of each group.
   *
   * @param waited false: the order does not wait for a successor
   */
  static List<SwitchoverAnswer> moves(
      Stage.Moving moving, boolean waited, Situation now, Moment time) {
    var states = Group.byRouterId(now.instances().all());
    List<SwitchoverAnswer> moves = new ArrayList<>();
    for (Group group : moving.plan().reported()) {
      Group then = group.in(states);
      double millis =
          (moving.decided().getOrDefault(group.first().name(), time.nanos()) - moving.since())
              / 1e6;
      SwitchoverAnswer move =
          moving.plan().comesBack()
              ? returned(group, then, millis)
              : waited
                  ? left(group, then, millis)
                  : new SwitchoverAnswer(MoveResult.BEGUN, group.names(), null, null, null);
      String unmoved =
          waited && move.result() == MoveResult.DONE ? now.floating().unmoved(then.names()) : null;
      moves.add(
          unmoved == null
              ? move
              : then.answer(MoveResult.NOBODY, "VRRP has moved, but " + unmoved));
    }
    return moves;
  }

  /**
   * Of instances that were told to leave.
   *
   * @param then the same afterwards
   */
  static SwitchoverAnswer left(Group told, Group then, double millis) {
    if (then.members().isEmpty()) {
      return new SwitchoverAnswer(
          MoveResult.NOBODY, told.names(), null, null, "a reload has removed it");
    }
    if (then.hasMaster() && told.hasMaster() && then.terms() > told.terms()) {
      return then.answer(
          MoveResult.NOBODY,
          "another router took over and left again, so this one is MASTER: 'sluice status' there says why");
    }
    return then.hasMaster()
        ? then.answer(
            MoveResult.NOBODY,
            "no other router took over within "
                + Math.round(millis / 1e3)
                + " s: this one is still MASTER, and served its addresses throughout")
        : new SwitchoverAnswer(MoveResult.DONE, then.names(), then.master(), millis, null);
  }

  /** Of instances that were told to come back. */
  static SwitchoverAnswer returned(Group told, Group then, double millis) {
    if (then.members().isEmpty()) {
      return new SwitchoverAnswer(
          MoveResult.STAYS, told.names(), null, null, "a reload has removed it");
    }
    Instance first = then.first();
    if (first.state() == VrrpState.MASTER) {
      return new SwitchoverAnswer(MoveResult.DONE, then.names(), then.master(), millis, null);
    }
    if (then.master() == null) {
      String remedy =
          first.state() == VrrpState.FAULT
              ? ": fix the interface or the tracker that 'sluice why instance %s' shows"
                  .formatted(first.name())
              : "";
      return then.answer(MoveResult.STAYS, "it is " + first.state() + remedy);
    }
    return then.answer(
        MoveResult.STAYS,
        first.masterPriority() < first.priority()
            ? "%s stays MASTER for now: 'sluice why instance %s' says why"
                .formatted(then.master(), first.name())
            : ("%s stays MASTER, as its priority is %s and ours %s; 'sluice switchover' there"
                    + " hands the addresses over")
                .formatted(then.master(), first.masterPriority(), first.priority()));
  }

  /** Of an order whose successor has not prepared. */
  static Order.Outcome unprepared(Order order, Plan plan, InetAddress successor) {
    String reason = Addresses.text(successor) + " did not prepare for the addresses in time";
    return order instanceof Order.Switchover
        ? new Order.Switched(plan.groups().getFirst().answer(MoveResult.REFUSED, reason))
        : new Order.Drained(DirectorAnswer.of(MoveResult.REFUSED, reason + SiteMove.FORCE));
  }

  /**
   * Of an order that has taken effect.
   *
   * @param moves of the instances
   * @param unconfirmed the peers that do not know an order about a site
   */
  static Order.Outcome done(
      Order order,
      Plan plan,
      List<SwitchoverAnswer> moves,
      List<InetAddress> unconfirmed,
      @Nullable AnnounceReports announced) {
    if (order instanceof Order.Switchover) {
      SwitchoverAnswer move = moves.getFirst();
      return new Order.Switched(
          move.result() == MoveResult.DONE ? move.with(plan.connections()) : move);
    }
    String reason =
        unconfirmed.isEmpty()
            ? null
            : "not confirmed by "
                + unconfirmed.stream().map(Addresses::text).collect(Collectors.joining(", "))
                + ": a director learns of it as soon as it reaches one that knows";
    boolean undrained = plan.comesBack() && plan.drain() instanceof Plan.OfDirector;
    MoveResult result = result(order, plan, moves);
    return new Order.Drained(
        new DirectorAnswer(
            result,
            moves,
            reason,
            result == MoveResult.STAYS ? null : plan.connections(),
            undrained && announced != null ? announced.unmoved() : plan.addresses()));
  }

  private static MoveResult result(Order order, Plan plan, List<SwitchoverAnswer> moves) {
    if (plan.comesBack()) {
      boolean none = moves.stream().allMatch(move -> move.result() == MoveResult.STAYS);
      return none && plan.drain() instanceof Plan.NoDrain ? MoveResult.STAYS : MoveResult.DONE;
    }
    if (order instanceof Order.DrainDirector(DirectorOrder given) && !given.waits()) {
      return MoveResult.BEGUN;
    }
    return moves.stream().allMatch(move -> move.result() == MoveResult.DONE)
        ? MoveResult.DONE
        : MoveResult.NOBODY;
  }

  /** Of a drain that the routers have not followed. */
  static Order.Outcome stillServing(
      Plan plan, List<SwitchoverAnswer> moves, AnnounceReports announced, int seconds) {
    String what = plan.drain() instanceof Plan.OfSite(String name) ? "site " + name : "director";
    String reason =
        "clients still come here after "
            + seconds
            + " s, and are served: the routers have no route to another director, or ignore"
            + " the class; compare the routing daemon's file with "
            + RouterView.configCommand(
                announced.settings().routingDaemon(), announced.router().sessions())
            + ". The drain stays active until 'sluice undrain "
            + what
            + "'";
    return new Order.Drained(
        new DirectorAnswer(MoveResult.NOBODY, moves, reason, plan.connections(), plan.addresses()));
  }
}
