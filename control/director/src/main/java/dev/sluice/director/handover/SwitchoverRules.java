package dev.sluice.director.handover;

import dev.sluice.api.Failure;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.director.handover.Plan.Direction;
import dev.sluice.director.port.Order;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Judges {@code sluice switchover}. */
record SwitchoverRules(Situation now, Inquiry inquiry) {

  Verdict judge(SwitchoverOrder order, boolean dryRun) {
    Group group =
        now.groups().stream().filter(g -> g.isNamed(order.instance())).findFirst().orElse(null);
    if (group == null) {
      List<String> names = now.instances().all().stream().map(Instance::name).toList();
      String others =
          names.isEmpty() ? ", nor any other" : "; there is " + String.join(", ", names);
      return new Verdict.End(
          new Order.Failed(Failure.unknownInstance("'" + order.instance() + "'" + others)));
    }
    return order.back() ? comeBack(group, order, dryRun) : leave(group, order, dryRun);
  }

  private Verdict leave(Group group, SwitchoverOrder order, boolean dryRun) {
    String notHere = notMaster(group);
    if (notHere != null) {
      return refused(group, notHere);
    }
    if (order.force() && order.to() != null) {
      return refused(group, "with --force the new master cannot be chosen: omit --to");
    }
    String staying = StayingAddresses.of(List.of(group), now);
    return switch (SuccessorChoice.forOrder(
        group.routers(), now.peers().ofElection(), order.to(), order.force())) {
      case SuccessorChoice.Refusal(String reason, boolean passes) -> {
        if (!order.force()) {
          yield refused(group, reason).waitingIf(passes);
        }
        String fate =
            ConnectionFate.join(now.fate(now.servicesOf(group.addresses())).text(false), staying);
        yield go(Direction.LEAVE, new Plan.Followers(List.of(), false), group, fate, dryRun, null);
      }
      case SuccessorChoice.Successor(Peer peer, List<Peer> possible) -> {
        Objections found =
            MoveRule.SWITCHOVER.objections(
                possible.stream().map(to -> inquiry.compare(null, to, group)));
        var preparation =
            new Plan.Followers(possible.stream().map(Peer::address).toList(), !order.force());
        Verdict go =
            go(
                Direction.LEAVE,
                preparation,
                group,
                found.after(staying),
                dryRun,
                Addresses.text(peer.address()));
        yield found.decide(null, order.force(), reason -> refused(group, reason), go);
      }
    };
  }

  private static @Nullable String notMaster(Group group) {
    for (Instance one : group.members()) {
      if (one.state() != VrrpState.MASTER) {
        String state = one.name() + " is " + one.state() + " here, not MASTER";
        if (one.standsBackSince() != null) {
          return state + ": it is already drained here; use --back to end that";
        }
        InetAddress master = one.master();
        return master == null
            ? state
            : state + ": run this command on the master, " + Addresses.text(master);
      }
    }
    return null;
  }

  private Verdict comeBack(Group group, SwitchoverOrder order, boolean dryRun) {
    if (!group.standsBack()) {
      Instance first = group.first();
      return refused(
          group,
          "%s is not drained here; 'sluice why instance %s' says why it is %s"
              .formatted(first.name(), first.name(), first.state()));
    }
    Objections found = inquiry.onReturn(group);
    Verdict go =
        go(
            Direction.COME_BACK,
            now.forReturn(order.force()),
            group,
            found.after(null),
            dryRun,
            null);
    return found.decide(
        now.obstacleToReturn(), order.force(), reason -> refused(group, reason), go);
  }

  private static Verdict go(
      Direction direction,
      Plan.Preparation preparation,
      Group group,
      @Nullable String fate,
      boolean dryRun,
      @Nullable String successor) {
    return dryRun
        ? new Verdict.End(
            new Order.Switched(group.answer(MoveResult.POSSIBLE, null).with(fate).to(successor)))
        : new Verdict.Go(Plan.of(direction, preparation, group, fate));
  }

  private static Verdict refused(Group group, String reason) {
    return new Verdict.End(new Order.Switched(group.answer(MoveResult.REFUSED, reason)));
  }
}
