package dev.sluice.director.handover;

import dev.sluice.director.election.QuorumTracker;
import dev.sluice.director.handover.HandoverPlan.Direction;
import dev.sluice.director.handover.HandoverPlan.PreparePeers;
import dev.sluice.director.port.ClockReading;
import dev.sluice.sync.DirectorSummary.Impairment;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a VRRP master <em>steps down</em>: it hands its VIPs to a backup without a command,
 * because the backup would serve the clients better.
 *
 * <p>Each reason keeps its state in a trigger of its own:
 *
 * <ul>
 *   <li>{@link ServiceLossTrigger}: the master cannot forward, or has lost a quorum of healthy
 *       servers under {@code track_quorum}.
 *   <li>{@link DeadGatewayTrigger}: the master's gateway has been dead for long enough to count as
 *       such a fault.
 *   <li>{@link ResignWithoutSyncTrigger}: the master forwards nothing, and has no connection sync
 *       to find a backup. It then resigns <em>blindly</em>, by advertising priority 0 in case a
 *       backup exists.
 *   <li>{@link BackupComparisonTrigger}: all directors have a fault, the master's configuration is
 *       outdated, or the master has a fault that it cannot repair.
 *   <li>{@link HealedSplitBrainTrigger}: the master won its role in a network split.
 * </ul>
 *
 * <p>{@link Handover} drives the policy on the core thread. It calls {@link #update} in every
 * round. When it is free to start a handover, it calls {@link #prepareAttempt} and tests {@link
 * #isDue}. In an <em>attempt</em>, it then requests the backups' health reports (their working
 * services and servers), calls {@link #evaluate} as they arrive, and reports each try with {@link
 * #onAttempted}.
 */
final class StepDownPolicy {
  /**
   * How long a fault must last before it counts. A table that the data plane refused is applied
   * again each second, which may fix the fault.
   */
  static final long GRACE_PERIOD_NANOS = 2 * ClockReading.SECOND;

  /**
   * Attempts are spaced out, because each one makes the backup send a full health report, and each
   * resignation disturbs the election.
   */
  static final long RETRY_INTERVAL_NANOS = 5 * ClockReading.SECOND;

  private final HandoverContext context;
  private final ServiceLossTrigger serviceLoss = new ServiceLossTrigger();
  private final DeadGatewayTrigger deadGateway = new DeadGatewayTrigger();
  private final ResignWithoutSyncTrigger blindResign = new ResignWithoutSyncTrigger();
  private final BackupComparisonTrigger comparison = new BackupComparisonTrigger();
  private final HealedSplitBrainTrigger healedSplit;

  /**
   * The end of the backoff after the last attempt. Until then, groups that stepped down after a
   * comparison must not preempt.
   */
  private long backoffEndsAt;

  StepDownPolicy(HandoverContext context) {
    this.context = context;
    this.healedSplit = new HealedSplitBrainTrigger(context);
  }

  /**
   * Passes the director's current faults to the triggers. This must be the first call of each
   * round.
   */
  void update(ClockReading now) {
    boolean quorumLost = context.instances().quorums().hasPeerWithQuorum();
    Set<InetAddress> unforwarded = context.instances().unforwardedAddresses();
    boolean forwardingFault = !context.readiness().unforwardedAddresses().isEmpty();
    serviceLoss.update(quorumLost, unforwarded, context.readiness()::hasProvedFault, now);
    comparison.update(
        forwardingFault,
        context.revisions().wasFoundOutdated(),
        context.instances().impairments().isAnyLasting(),
        now);
    deadGateway.update(!unforwarded.isEmpty(), now);
    healedSplit.update(now);
    if (!serviceLoss.isPresent()) {
      blindResign.resetBackoff();
    }
  }

  /**
   * Lets the groups that stepped down in the previous attempt preempt again once the backoff is
   * over, and decides which reasons count in the next attempt. Call this before {@link #isDue}.
   */
  void prepareAttempt(ClockReading now) {
    if (now.nanos() >= backoffEndsAt) {
      context.instances().setStepDownHolds(Map.of());
    }
    serviceLoss.prepareAttempt(backoffEndsAt, now);
    comparison.prepareAttempt(now);
    blindResign.prepareAttempt(this::needsBlindResign, now);
  }

  private boolean needsBlindResign() {
    return serviceLoss.isDue()
        && !context.peers().decidesMoves()
        && masterGroups().anyMatch(this::failsAllClients);
  }

  /**
   * Returns whether the prepared attempt should begin, because a master has a reason to step down
   * and somewhere to go.
   */
  boolean isDue() {
    return blindResign.isDue()
        || ((serviceLoss.isDue() || comparison.isDue() || healedSplit.isDue())
            && masterGroups()
                .anyMatch(group -> healthyBackup(group) != null || backupToCompare(group) != null));
  }

  /**
   * Returns whether this director has been unable to forward beyond the grace period, or has lost a
   * tracked quorum.
   */
  boolean isFailingClients(ClockReading now) {
    return serviceLoss.hasPersisted(now);
  }

  /** Returns whether an attempt that has produced no plan yet may still produce one. */
  boolean shouldKeepWaiting(HealthReportComparer reports) {
    return serviceLoss.isDue() || !haveComparedBackupsReported(reports);
  }

  private boolean haveComparedBackupsReported(HealthReportComparer reports) {
    return masterGroups()
        .flatMap(group -> Stream.ofNullable(backupToCompare(group)))
        .noneMatch(reports::isPending);
  }

  /** Starts the backoff after an evaluation, or after a handover that no command started. */
  void onAttempted(ClockReading now) {
    comparison.onAttempted(now);
    backoffEndsAt = now.nanos() + RETRY_INTERVAL_NANOS;
  }

  /**
   * Evaluates the current attempt, and records its outcome in the triggers and in the holds on
   * preemption.
   *
   * @param beforeDeadline whether the peers still have time to send their reports
   * @return the plan for all groups that a backup would serve better, or null if there is no such
   *     group so far
   */
  @Nullable HandoverPlan evaluate(
      HealthReportComparer reports, boolean beforeDeadline, ClockReading now) {
    List<VrrpFailoverGroup> leaving = new ArrayList<>();
    Set<InetAddress> successors = new LinkedHashSet<>();
    Map<String, String> preemptionHolds = new HashMap<>();
    serviceLoss.onEvaluationStarted();
    for (VrrpFailoverGroup group : masterGroups().toList()) {
      Peer healthy = healthyBackup(group);
      Peer compared = backupToCompare(group);
      if (healthy != null && shouldStepDownFor(healthy, group, reports, beforeDeadline)) {
        leaving.add(group);
        // A backup whose core thread is stalled neither reports nor prepares, so the handover must
        // not wait for it. Its VRRP thread and its data plane keep working, and can take over.
        if (!reports.isPending(healthy)) {
          successors.add(healthy.address());
        }
      } else if (blindResign.isDue() && failsAllClients(group)) {
        // Without connection sync, only resigning shows whether a backup is alive.
        leaving.add(group);
      } else if (compared != null && servesBetter(compared, group, reports)) {
        leaving.add(group);
        successors.add(compared.address());
        String reason = compared.label() + " can serve better";
        group.names().forEach(name -> preemptionHolds.put(name, reason));
      }
      // A backup that has had no time to report gets no backoff, and is asked again at once.
      if (healthy != null && (leaving.contains(group) || !reports.isPending(healthy))) {
        serviceLoss.onEvaluated(group, healthy);
      }
    }
    if (blindResign.isDue() && !leaving.isEmpty()) {
      blindResign.onResigned(now);
    }
    context.instances().setStepDownHolds(preemptionHolds);
    if (healedSplit.isDue() && haveComparedBackupsReported(reports)) {
      healedSplit.reset();
    }
    return leaving.isEmpty()
        ? null
        : HandoverPlan.automatic(
            Direction.STEP_DOWN, PreparePeers.bestEffort(List.copyOf(successors)), leaving);
  }

  /**
   * Returns whether a master that fails its clients should step down for the backup. A missing
   * health report blocks that, unless the deadline has passed and this master forwards nothing.
   */
  private boolean shouldStepDownFor(
      Peer backup, VrrpFailoverGroup group, HealthReportComparer reports, boolean beforeDeadline) {
    VipMovePolicy rule =
        isIneligible(group) ? VipMovePolicy.CANNOT_FORWARD : VipMovePolicy.LOST_QUORUM;
    DirectorComparison result =
        reports.compare(ComparedDirector.LOCAL, ComparedDirector.of(backup), group);
    return (beforeDeadline || !forwardsNothing(group))
        ? rule.allows(result)
        : rule.allowsAfterDelay(result);
  }

  /** Returns whether the backup's report confirms one of the reasons that need a comparison. */
  private boolean servesBetter(Peer backup, VrrpFailoverGroup group, HealthReportComparer reports) {
    DirectorComparison result =
        reports.compare(ComparedDirector.LOCAL, ComparedDirector.of(backup), group);
    return (healedSplit.isDue() && VipMovePolicy.HEALED_SPLIT.allows(result))
        || (comparison.isConfigOutdated() && VipMovePolicy.OUTDATED.allows(result))
        || (hasLocalFault(group) && VipMovePolicy.SHARED_FAULT.allows(result))
        || switch (lastingImpairment(group)) {
          case NONE -> false;
          case STALE_CHECKS -> VipMovePolicy.STALE_CHECKS.allows(result);
          case MISSING_OBJECT -> VipMovePolicy.MISSING_OBJECT.allows(result);
        };
  }

  private Impairment lastingImpairment(VrrpFailoverGroup group) {
    return group.names().stream()
        .map(context.instances().impairments()::lasting)
        .max(Comparator.naturalOrder())
        .orElse(Impairment.NONE);
  }

  /**
   * Returns whether every service of the group fails its clients here, so that a move cannot harm
   * any client. A fault alone does not prove this, because an older table or data plane may still
   * be forwarding.
   */
  private boolean forwardsNothing(VrrpFailoverGroup group) {
    return context.services().table().services().stream()
        .map(service -> service.key())
        .filter(context.servicesOf(group.addresses()))
        .allMatch(context.localHealth()::failsAllClients);
  }

  /**
   * Returns the groups that can step down: this director is their master, and not the address
   * owner.
   */
  private Stream<VrrpFailoverGroup> masterGroups() {
    return context.groups().stream().filter(group -> group.hasMaster() && !group.hasAddressOwner());
  }

  /**
   * Returns whether the group cannot forward, for a reason that already justifies stepping down.
   */
  private boolean isIneligible(VrrpFailoverGroup group) {
    return context.cannotForward(group) && (deadGateway.isDue() || hasLocalFault(group));
  }

  /**
   * Returns whether a local fault makes the group fail all clients. A dead gateway does not count,
   * because a backup probably has the same one.
   */
  private boolean failsAllClients(VrrpFailoverGroup group) {
    return isIneligible(group) && hasLocalFault(group) && forwardsNothing(group);
  }

  /**
   * Returns whether an address of the group cannot be forwarded for a reason other than a dead
   * gateway.
   */
  private boolean hasLocalFault(VrrpFailoverGroup group) {
    return group.addresses().stream()
        .filter(context.readiness().unforwardedAddresses()::containsKey)
        .anyMatch(address -> !context.readiness().deadGateways().containsKey(address));
  }

  /**
   * Returns the backup that would win the election, if a comparison of health reports is due for
   * the group. Returns null otherwise.
   */
  private @Nullable Peer backupToCompare(VrrpFailoverGroup group) {
    boolean comparisonDue =
        healedSplit.isDue()
            || (comparison.isDue()
                && (comparison.isConfigOutdated()
                    || lastingImpairment(group) != Impairment.NONE
                    || (hasLocalFault(group) && !isIneligible(group))));
    return comparisonDue ? context.successor(group) : null;
  }

  /**
   * Returns the backup that would win the election, if its last summary shows that it is free of
   * this master's fault. Returns null otherwise, and during the backup's backoff.
   */
  private @Nullable Peer healthyBackup(VrrpFailoverGroup group) {
    QuorumTracker quorums = context.instances().quorums();
    boolean ineligible = isIneligible(group) && serviceLoss.hasPersisted(group);
    Peer backup =
        serviceLoss.isDue() && (ineligible || quorums.hasPeerWithQuorum())
            ? context.forwardingSuccessor(group)
            : null;
    return backup != null
            && !serviceLoss.isBackingOff(group, backup)
            && (ineligible || quorums.hasPeerWithQuorum(backup.address(), group.addresses()))
        ? backup
        : null;
  }
}
