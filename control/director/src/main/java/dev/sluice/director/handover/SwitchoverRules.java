package dev.sluice.director.handover;

import dev.sluice.api.Failure;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.director.handover.HandoverPlan.Direction;
import dev.sluice.director.handover.HandoverPlan.PreparePeers;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Advice;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether {@code sluice switchover} may proceed, and builds its plan. A switchover moves
 * one VRRP instance, together with its sync group, from this master to a backup. The former master
 * is then on <em>standby</em>, which means that it does not preempt.
 *
 * <p>Without {@code --force}, the command is refused unless the backup that would win the election
 * is ready and serves the clients as well as this director. With {@code --back}, the command ends
 * the standby, and the comparison runs in the other direction. {@link Handover} creates this record
 * for each evaluation.
 */
record SwitchoverRules(
    HandoverContext context,
    HealthReportComparer reports,
    SwitchoverOrder command,
    boolean dryRun) {

  HandoverDecision evaluate() {
    VrrpFailoverGroup group =
        context.groups().stream()
            .filter(g -> g.isNamed(command.instance()))
            .findFirst()
            .orElse(null);
    if (group == null) {
      List<String> names = context.instances().all().stream().map(Instance::name).toList();
      String others =
          names.isEmpty() ? ", nor any other" : "; there is " + String.join(", ", names);
      return new HandoverDecision.Finish(
          new HandoverCommand.Failed(
              Failure.unknownInstance("'" + command.instance() + "'" + others)));
    }
    return command.back() ? evaluateReturn(group) : evaluateLeave(group);
  }

  private HandoverDecision evaluateLeave(VrrpFailoverGroup group) {
    String notMaster = whyNotMaster(group);
    if (notMaster != null) {
      return refuse(group, notMaster);
    }
    if (command.force() && command.to() != null) {
      return refuse(group, "with --force the new master cannot be chosen: omit --to");
    }
    String fullNatWarning = FullNatWarning.describe(List.of(group), context);
    return switch (SuccessorChoice.forCommand(
        group.routers(), context.peers().electionPeers(), command.to(), command.force())) {
      case SuccessorChoice.Refusal(String reason, boolean mayClear) -> {
        if (!command.force() && (command.to() != null || !context.peers().reliesOnSyncDaemon())) {
          yield refuse(group, reason).deferIf(mayClear);
        }
        // The addresses go to whichever router takes them, and stay here if none does.
        HandoverConnectionWarning connections =
            context.connectionImpact(context.servicesOf(group.addresses()));
        String impact = HandoverMessages.join(connections.warning(), fullNatWarning);
        yield accept(
            HandoverPlan.forGroup(
                Direction.LEAVE, PreparePeers.bestEffort(List.of()), group, impact),
            /* successor= */ null);
      }
      case SuccessorChoice.Successor(Peer peer, List<Peer> possibleWinners) -> {
        VipMoveBlockers blockers =
            VipMovePolicy.SWITCHOVER.blockers(
                possibleWinners.stream()
                    .map(to ->
                        reports.compare(ComparedDirector.LOCAL, ComparedDirector.of(to), group)));
        var preparation =
            PreparePeers.requiredUnless(
                command.force(), possibleWinners.stream().map(Peer::address).toList());
        String connections =
            context.connectionImpact(context.servicesOf(group.addresses())).warningUnless(true);
        String impact = HandoverMessages.join(connections, fullNatWarning);
        var plan =
            HandoverPlan.forGroup(
                Direction.LEAVE, preparation, group, blockers.appendWarningsTo(impact));
        yield blockers.decide(
            command.force(),
            reason -> refuse(group, reason),
            accept(plan, Addresses.text(peer.address())));
      }
    };
  }

  /** Returns a refusal if a member of the group is not MASTER here, and null otherwise. */
  private static @Nullable String whyNotMaster(VrrpFailoverGroup group) {
    for (Instance member : group.members()) {
      if (member.state() != VrrpState.MASTER) {
        String state = member.name() + " is " + member.state() + " here, not MASTER";
        if (member.standbySince() != null) {
          return state + ": it is already drained here; use --back to end that";
        }
        InetAddress master = member.master();
        return master == null
            ? state
            : state + ": run this command on the master, " + Addresses.text(master);
      }
    }
    return null;
  }

  private HandoverDecision evaluateReturn(VrrpFailoverGroup group) {
    if (!group.isOnStandby()) {
      Instance first = group.first();
      return refuse(
          group,
          "%s is not drained here; 'sluice why instance %s' says why it is %s"
              .formatted(first.name(), first.name(), first.state()));
    }
    VipMoveBlockers blockers = reports.blockersOfReturn(group);
    var plan =
        HandoverPlan.forGroup(
            Direction.RETURN,
            context.preparationForReturnUnless(command.force()),
            group,
            blockers.warnings());
    return blockers.decide(
        context.syncRefusalOfReturn(/* withinSite= */ true),
        command.force(),
        reason -> refuse(group, reason),
        accept(plan, /* successor= */ null));
  }

  /**
   * Returns the decision to carry out the plan or, for a dry run, to describe it.
   *
   * @param successor the address of the next master for the response to a dry run, or null if none
   *     is named
   */
  private HandoverDecision accept(HandoverPlan plan, @Nullable String successor) {
    if (!dryRun) {
      return new HandoverDecision.Proceed(plan);
    }
    SwitchoverAnswer possible =
        plan.groups().getFirst().response(MoveResult.POSSIBLE, /* reason= */ null);
    return new HandoverDecision.Finish(
        new HandoverCommand.Switched(possible.with(plan.impact()).to(successor)));
  }

  private static HandoverDecision refuse(VrrpFailoverGroup group, String reason) {
    return refuse(group, Advice.plain(reason));
  }

  private static HandoverDecision refuse(VrrpFailoverGroup group, Advice reason) {
    return new HandoverDecision.Finish(
        new HandoverCommand.Switched(group.response(MoveResult.REFUSED, null).because(reason)));
  }
}
