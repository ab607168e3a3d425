package dev.sluice.director.handover;

import dev.sluice.announce.AnnouncementStatus;
import dev.sluice.announce.RouteClass;
import dev.sluice.api.maintenance.DirectorAnswer.Announced;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.director.announce.AnnounceReporter;
import dev.sluice.director.handover.HandoverPlan.Direction;
import dev.sluice.director.handover.HandoverPlan.PreparePeers;
import dev.sluice.director.handover.SiteTopology.Director;
import dev.sluice.director.handover.SuccessorShortcoming.Kind;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Advice;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether {@code sluice drain director} or {@code undrain director} may proceed, and builds
 * its plan. A drain moves all clients of this director (load balancer host) to other directors, its
 * <em>successors</em>. An undrain lets the clients return.
 *
 * <p>A drain hands all VRRP instances over. It also gives the routes of all addresses that are
 * announced through BIRD or FRR the class {@code drain}, so that routers prefer another director.
 * It is all or nothing: without {@code --force}, one instance or address that cannot move refuses
 * the whole command. Instances that are not MASTER go on standby too, so that none of them preempts
 * later.
 *
 * <p>An object collects the findings of a single evaluation, on the core thread. {@link Handover},
 * {@link ShutdownHandoverRules} and {@link AutomaticUndrain} create a new one each time.
 */
final class DirectorDrainRules {
  private static final String FULL_NAT_WARNING =
      "connections with full NAT that began here end when this director stops, because their servers reply to its address: 'ss -tn' on the servers shows those that are left";

  private final HandoverContext context;
  private final HealthReportComparer reports;
  private final DirectorOrder command;

  /** The state of the announced routes, or null if this director announces none. */
  private final @Nullable AnnounceReporter routes;

  private final List<VrrpFailoverGroup> groups;

  // The remaining fields collect the findings of the evaluation.
  private final Set<InetAddress> successors = new LinkedHashSet<>();
  private final List<VipMoveBlockers> blockers = new ArrayList<>();

  /** The directors of other sites that lack connections, although they announce an address. */
  private final Set<String> laggingElsewhere = new LinkedHashSet<>();

  /** Whether a reason for refusing may go away with the peers' next reports. */
  private boolean refusalMayClear;

  /** Whether every group and address has a successor that has received all connections. */
  private boolean successorsInSync = true;

  DirectorDrainRules(
      HandoverContext context,
      HealthReportComparer reports,
      DirectorOrder command,
      List<VrrpFailoverGroup> groups) {
    this.context = context;
    this.reports = reports;
    this.command = command;
    this.routes = context.announcements().reporter();
    this.groups = groups;
  }

  HandoverDecision evaluate() {
    return command.back() ? evaluateUndrain() : evaluateDrain(/* isOptional= */ !command.force());
  }

  /**
   * Evaluates the drain before a stop. The clients move anyway then, so a dead tunnel is no reason
   * to deny the other connections their handover.
   */
  HandoverDecision evaluateStop() {
    return evaluateDrain(/* isOptional= */ false);
  }

  private HandoverDecision evaluateDrain(boolean isOptional) {
    if (routes == null && groups.isEmpty()) {
      return DrainDecisionFactory.refuse(
          "this director has no vrrp_instance: there is nothing to hand over");
    }
    List<Announced> addresses =
        routes == null
            ? List.of()
            : routes.addresses().stream().map(a -> evaluateAddress(a, routes)).toList();
    List<Announced> blockedAddresses =
        addresses.stream().filter(a -> a.obstacle() != null).toList();
    if (!blockedAddresses.isEmpty() && !command.force()) {
      return DrainDecisionFactory.refuseAddresses(blockedAddresses).deferIf(refusalMayClear);
    }
    List<VrrpFailoverGroup> masterGroups =
        groups.stream().filter(VrrpFailoverGroup::hasMaster).toList();
    List<SwitchoverAnswer> moves = masterGroups.stream().map(this::evaluateGroup).toList();
    List<SwitchoverAnswer> blockedGroups = moves.stream().filter(m -> m.reason() != null).toList();
    if (!blockedGroups.isEmpty() && !command.force()) {
      return DrainDecisionFactory.refuseGroups(blockedGroups).deferIf(refusalMayClear);
    }
    List<Director> all = SiteTopology.directorsOf(context);
    var tunnels =
        DeadTunnelCheck.ofDrain(
            all.subList(0, 1), all.subList(1, all.size()), context.localHealth()::connectionsTo);
    if (isOptional && tunnels.isProven()) {
      return DrainDecisionFactory.refuse(tunnels.warning() + HandoverMessages.FORCE_HINT);
    }
    String impact =
        HandoverMessages.join(
            describeImpact(), tunnels.warning(), FullNatWarning.describe(masterGroups, context));
    HandoverDecision decision =
        command.dryRun()
            ? DrainDecisionFactory.dryRun(moves, impact, addresses)
            : new HandoverDecision.Proceed(
                new HandoverPlan(
                    Direction.LEAVE,
                    preparation(),
                    groups,
                    masterGroups,
                    routes == null ? new HandoverPlan.NoDrain() : new HandoverPlan.DirectorDrain(),
                    impact,
                    addresses));
    return decision.deferIf(VipMoveBlockers.merge(blockers.stream()).has(Kind.NO_REPORT));
  }

  /**
   * Chooses the peers that must prepare for the drain, by no longer resetting connections that they
   * do not know yet. These are normally the successors. A local backup whose group has no master
   * may be elected just as the drain begins, and must then hand over too. If there is such a group
   * and no successor, all connected peers prepare.
   */
  private HandoverPlan.Preparation preparation() {
    boolean electionPending = successors.isEmpty() && groups.stream().anyMatch(this::lacksMaster);
    return electionPending || context.peers().reliesOnSyncDaemon()
        ? PreparePeers.bestEffort(context.reportingPeers())
        : PreparePeers.requiredUnless(command.force(), List.copyOf(successors));
  }

  private boolean lacksMaster(VrrpFailoverGroup group) {
    return !group.hasMaster()
        && context.peers().electionPeers().stream().noneMatch(group::isMasteredBy);
  }

  /** Finds the successor of one VRRP group, and returns the group's part of the response. */
  private SwitchoverAnswer evaluateGroup(VrrpFailoverGroup group) {
    return switch (SuccessorChoice.forCommand(
        group.routers(), context.peers().electionPeers(), command.force())) {
      // The group goes to whichever router takes it, and stays here if none does.
      case SuccessorChoice.Refusal _ when context.peers().reliesOnSyncDaemon() -> {
        successorsInSync = false;
        yield group.bareResponse(MoveResult.POSSIBLE);
      }
      case SuccessorChoice.Refusal refusal -> {
        successorsInSync = false;
        refusalMayClear |= refusal.mayClear();
        // With --force, the response still names the reason, but the group moves.
        yield command.force()
            ? new SwitchoverAnswer(MoveResult.POSSIBLE, group.names(), null, null, refusal.reason())
            : group.response(MoveResult.REFUSED, refusal.reason());
      }
      case SuccessorChoice.Successor(Peer peer, List<Peer> possibleWinners) -> {
        possibleWinners.forEach(winner -> successors.add(winner.address()));
        Advice refusal =
            recordBlockers(
                VipMovePolicy.DRAIN.blockers(
                    possibleWinners.stream()
                        .map(to ->
                            reports.compare(
                                ComparedDirector.LOCAL, ComparedDirector.of(to), group))));
        yield refusal != null && !command.force()
            ? group.response(MoveResult.REFUSED, null).because(refusal)
            : new SwitchoverAnswer(
                MoveResult.POSSIBLE, group.names(), Addresses.text(peer.address()), null, null);
      }
    };
  }

  /**
   * Finds the peers that take the clients of one announced address, and returns the address's part
   * of the response.
   */
  private Announced evaluateAddress(AnnouncementStatus address, AnnounceReporter allRoutes) {
    RouteClass currentClass = address.announced();
    List<Peer> everywhere = allRoutes.announcingPeers(address.address());
    List<Peer> announcers = context.peers().nearest(everywhere);
    for (Peer peer : everywhere) {
      if (announcers.contains(peer) || peer.outbound().isKeepingUp()) {
        successors.add(peer.address());
      } else {
        laggingElsewhere.add(peer.label());
      }
    }
    String reason = currentClass == null ? null : whyNoSuccessor(announcers);
    Advice refusal = null;
    if (reason != null) {
      successorsInSync = false;
      // The refusal may be premature, because a peer learns a second or two late that its routing
      // daemon has begun to export the address.
      refusalMayClear |= context.peers().isSyncRunning();
      // If no peer announces the address, add what the peers lack, such as a service or a quorum,
      // because that may be why they do not announce it.
      VipMoveBlockers causes =
          announcers.isEmpty()
              ? blockersOfMove(address, context.peers().all())
              : VipMoveBlockers.NONE;
      refusal = causes.refusalWithLosses(reason);
    } else if (currentClass != null) {
      refusal = recordBlockers(blockersOfMove(address, announcers));
    }
    RouteClass nextClass =
        currentClass != null && currentClass.wantsClients() ? RouteClass.DRAIN : currentClass;
    Announced move = allRoutes.toMoveResult(address, nextClass);
    return refusal == null ? move : move.blockedBy(refusal);
  }

  private VipMoveBlockers blockersOfMove(AnnouncementStatus address, List<Peer> targets) {
    Set<InetAddress> moving = Set.of(address.address());
    return VipMovePolicy.DRAIN.blockers(
        targets.stream()
            .map(to -> reports.compare(ComparedDirector.LOCAL, ComparedDirector.of(to), moving)));
  }

  /**
   * Returns why the peers that announce an address cannot take its connections, or null if they
   * can.
   */
  private @Nullable String whyNoSuccessor(List<Peer> announcers) {
    if (!context.peers().isSyncRunning()) {
      return "no other director is known here, as there is no connection_sync";
    }
    if (announcers.isEmpty()) {
      return "no other director announces it as up or backup, to a router";
    }
    return announcers.stream()
        .filter(peer -> peer.outbound().stage() != Stage.IN_STEP)
        .findFirst()
        .map(peer ->
            Addresses.text(peer.address())
                + " has not received all connections from this director: 'sluice get peers' says why")
        .orElse(null);
  }

  /**
   * Records the blockers of one group or address. Returns their refusal, or null if they do not
   * stop the move.
   */
  private @Nullable Advice recordBlockers(VipMoveBlockers found) {
    blockers.add(found);
    refusalMayClear |= found.refusal() != null;
    return found.refusal();
  }

  /** Returns the warnings about what the drain does to clients, or null if there are none. */
  private @Nullable String describeImpact() {
    HandoverConnectionWarning connections = context.connectionImpact(_ -> true);
    String impact =
        VipMoveBlockers.merge(blockers.stream())
            .appendWarningsTo(connections.warningUnless(successorsInSync));
    if (routes == null) {
      return impact;
    }
    boolean fullNat = connections.openConnections() > 0 && context.announcesFullNatService();
    return HandoverMessages.join(
        HandoverMessages.join(impact, fullNat ? FULL_NAT_WARNING : null),
        routes.aggregationWarning(),
        laggingElsewhere.isEmpty()
            ? null
            : "warning: connections may break if routers move them to another site, which is not in sync: "
                + HandoverMessages.abbreviate(List.copyOf(laggingElsewhere), ", "),
        context.lostClientsWarning(null));
  }

  private HandoverDecision evaluateUndrain() {
    List<VrrpFailoverGroup> standbyGroups =
        groups.stream().filter(VrrpFailoverGroup::isOnStandby).toList();
    AnnounceReporter drainedRoutes =
        context.drains().directorDrainedSince() == null ? null : routes;
    if (drainedRoutes == null && standbyGroups.isEmpty()) {
      return DrainDecisionFactory.refuse(
          routes == null || !groups.isEmpty()
              ? "this director is not drained, so there is no drain to end"
              : "this director is not drained: its configuration already applies");
    }
    // If no peer announces an address and no router is master, the clients are here already.
    boolean alone =
        drainedRoutes != null
            && drainedRoutes.addresses().stream()
                .allMatch(a -> drainedRoutes.announcingPeers(a.address()).isEmpty())
            && standbyGroups.stream().allMatch(group -> group.first().master() == null);
    standbyGroups.forEach(group -> blockers.add(reports.blockersOfReturn(group)));
    boolean withinSite = true;
    if (drainedRoutes != null) {
      for (InetAddress address : context.announcedAddresses()) {
        for (Peer peer : context.peers().nearest(drainedRoutes.announcingPeers(address))) {
          withinSite &= context.peers().electionPeers().contains(peer);
          blockers.add(
              VipMovePolicy.UNDRAIN.blockers(
                  reports.compare(
                      ComparedDirector.of(peer), ComparedDirector.LOCAL, Set.of(address))));
        }
      }
    }
    VipMoveBlockers allBlockers = VipMoveBlockers.merge(blockers.stream());
    List<SwitchoverAnswer> moves =
        standbyGroups.stream().map(group -> group.bareResponse(MoveResult.POSSIBLE)).toList();
    List<Announced> addresses =
        drainedRoutes == null ? List.of() : drainedRoutes.currentMoveResults();
    List<Director> all = SiteTopology.directorsOf(context);
    String warnings =
        HandoverMessages.join(
            allBlockers.warnings(),
            drainedRoutes == null
                ? null
                : DeadTunnelCheck.warningOfReturn(
                    all.subList(1, all.size()),
                    all.subList(0, 1),
                    context.localHealth()::connectionsTo));
    HandoverDecision accepted =
        command.dryRun()
            ? DrainDecisionFactory.dryRun(moves, warnings, addresses)
            : new HandoverDecision.Proceed(
                new HandoverPlan(
                    Direction.RETURN,
                    context.preparationForReturnUnless(command.force() || alone),
                    standbyGroups,
                    standbyGroups,
                    drainedRoutes == null
                        ? new HandoverPlan.NoDrain()
                        : new HandoverPlan.DirectorDrain(),
                    warnings,
                    List.of()));
    String syncRefusal = alone ? null : context.syncRefusalOfReturn(withinSite);
    return allBlockers.decide(syncRefusal, command.force(), DrainDecisionFactory::refuse, accepted);
  }
}
