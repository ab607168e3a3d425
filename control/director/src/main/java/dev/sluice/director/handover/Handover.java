package dev.sluice.director.handover;

import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.director.announce.AnnounceReporter;
import dev.sluice.director.cluster.DualMasterTracker;
import dev.sluice.director.cluster.MaglevSyncPolicy;
import dev.sluice.director.handover.HandoverPlan.PreparePeers;
import dev.sluice.director.handover.HandoverStage.Confirming;
import dev.sluice.director.handover.HandoverStage.Copying;
import dev.sluice.director.handover.HandoverStage.Emptying;
import dev.sluice.director.handover.HandoverStage.Evaluating;
import dev.sluice.director.handover.HandoverStage.Flushing;
import dev.sluice.director.handover.HandoverStage.Moving;
import dev.sluice.director.handover.HandoverStage.Preparing;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.HandoverNotice;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that moves VIPs between directors (load balancer hosts) without losing
 * connections. It carries out the commands {@code switchover}, {@code drain director} and {@code
 * drain site} and their reversals. It also moves VIPs without a command, when a failing master
 * steps down or the daemon is about to stop.
 *
 * <p>One handover runs at a time, and further commands wait in a queue. Each passes through these
 * {@link HandoverStage}s, and skips those that it does not need:
 *
 * <ol>
 *   <li>Evaluating: the peers send health reports, which list their working services and servers,
 *       and the rules accept or refuse the move.
 *   <li>Preparing: the peers stop resetting TCP connections that they do not know yet.
 *   <li>Flushing: connection sync sends the connections that it normally withholds because {@code
 *       maglev} finds their server anyway.
 *   <li>Moving: VRRP elects the new master, and cloud providers move the floating addresses. A
 *       drain then makes this director's or its site's routes less preferred.
 *   <li>Confirming: the peers confirm the drain or undrain of a site.
 *   <li>Emptying: routers stop sending packets to the drained routes.
 *   <li>Copying: with IPVS, the new master gets the youngest connections.
 * </ol>
 *
 * <p>A refusal ends the handover in Evaluating or Preparing, and Flushing returns to Evaluating if
 * the successor may have changed. The director calls {@link #reconcile} on the core thread. Each
 * call advances by at most one stage, so that the actions (effects) of a stage are carried out
 * before the next stage examines their results.
 */
public final class Handover {
  /** How long the peers may take to send a health report, to prepare, or to confirm. */
  public static final long PEER_TIMEOUT_NANOS = 3 * ClockReading.SECOND;

  /**
   * How long a move may take in addition to the five advert intervals that VRRP gives a successor.
   */
  private static final long MOVE_TIMEOUT_MARGIN_NANOS = 10 * ClockReading.SECOND;

  /**
   * How long a drain waits for the packets to stop. Routers that still send clients here after this
   * time have no other route, or ignore that this route has become less preferred.
   */
  private static final int EMPTYING_TIMEOUT_SECONDS = 15;

  private final HandoverContext context;

  /** Knows whether the connections that sync normally withholds have been sent. */
  private final MaglevSyncPolicy tables;

  private final PlaneLoader loader;
  private final StepDownPolicy stepDown;
  private final AutomaticUndrain automaticUndrain;
  private final DrainKeeper drainKeeper;
  private final ConcurrentHandoverRule concurrent;
  private final CatchUpWait catchUp;
  private final FloatingIpHandoverRules floating;

  /** The rules for handing the VIPs over before the daemon stops. */
  private final ShutdownHandoverRules stop;

  private final EffectOutbox out;

  /**
   * Passes the cause of a handover, such as "switchover by alice", to VRRP and the peers for their
   * logs.
   */
  private final HandoverCauseTracker notices = new HandoverCauseTracker();

  private final Queue<DirectorInput.CommandReceived> queue = new ArrayDeque<>();
  private long lastRequestId;

  /** The stage of the running handover, or null while idle. */
  private @Nullable HandoverStage stage;

  /**
   * The command being carried out. It is null while idle and during a handover without a command,
   * as when a master steps down or the daemon stops.
   */
  private DirectorInput.@Nullable CommandReceived command;

  /** Whether the last round changed the stage, in which case the next round is due at once. */
  private boolean stageChanged;

  /**
   * The earliest time of the next move. After this director has taken VIPs back, the next move
   * waits until all other VRRP routers have received one of its adverts.
   */
  private long nextMoveAllowedAt = Long.MIN_VALUE;

  /**
   * Whether this director still reports a handover to its peers although the handover has ended.
   * Packets may arrive at either director for a few more seconds, so the peers must go on
   * tolerating connections that they do not know.
   */
  private boolean lingering;

  private long lingerUntil;

  /**
   * Creates an idle state machine.
   *
   * @param seed the start of the IDs of health requests, which must differ from those of all other
   *     directors
   */
  public Handover(
      HandoverContext context,
      MaglevSyncPolicy tables,
      PlaneLoader loader,
      FloatingIpHandoverRules floating,
      ShutdownHandoverRules stop,
      long seed,
      EffectOutbox out) {
    this.context = context;
    this.tables = tables;
    this.loader = loader;
    this.stepDown = new StepDownPolicy(context);
    this.automaticUndrain = new AutomaticUndrain(context);
    this.drainKeeper = new DrainKeeper(context);
    this.concurrent = new ConcurrentHandoverRule(context);
    this.catchUp = new CatchUpWait(context.peers(), stop);
    this.floating = floating;
    this.stop = stop;
    this.lastRequestId = seed;
    this.out = out;
  }

  /**
   * Queues an operator's command. When the handover ends, a {@link DirectorEffect.RespondToCommand}
   * carries the response.
   */
  public void enqueue(DirectorInput.CommandReceived newCommand) {
    queue.add(newCommand);
  }

  /** Abandons the running handover and fails all commands, because the daemon is stopping. */
  public void abort() {
    respond(HandoverCommand.Failed.DAEMON_STOPPING);
    queue.forEach(queued ->
        out.add(
            new DirectorEffect.RespondToCommand(
                queued.commandId(), HandoverCommand.Failed.DAEMON_STOPPING)));
    queue.clear();
    stage = null;
  }

  /**
   * Starts a handover if one is due, or advances the running one.
   *
   * @param handoverPublished whether the peers currently see this director as handing over, for any
   *     reason
   */
  public void reconcile(boolean handoverPublished, ClockReading now) {
    stepDown.update(now);
    HandoverStage previous = stage;
    stage =
        switch (previous) {
          case null -> startNext(now);
          case Evaluating s -> evaluate(s, now);
          case Preparing s -> awaitPreparation(s, now);
          case Flushing s -> awaitFlush(s, now);
          case Moving s -> awaitMove(s, now);
          case Confirming s -> awaitConfirmation(s, now);
          case Emptying s -> awaitEmpty(s, now);
          case Copying s -> awaitCopies(s, now);
        };
    stageChanged = !Objects.equals(stage, previous);
    assert stage != null || command == null
        : "every command gets a response when its handover ends";
    notices.expire(
        () -> stage != null || !context.instances().isStatusCurrent() || context.isResigning(),
        now);
    context.instances().setPlannedMove(notices.plannedMove(context.peers().electionPeers()));
    // With --no-wait and a long advert_int, the command ends while the master still waits for a
    // backup to take over. Keep lingering until after that.
    if (lingering && context.isResigning()) {
      lingerUntil = now.nanos() + DualMasterTracker.CONVERGENCE_NANOS;
    }
    // Lingering must not end during Evaluating. The peers' reports would still say that they are
    // prepared, so Preparing would not wait, although the end of lingering makes the peers reset
    // unknown connections again.
    lingering = now.nanos() < lingerUntil || (handoverPublished && stage instanceof Evaluating);
  }

  /**
   * Starts the most urgent handover, or returns null if none is due. A stop comes first, then
   * floating addresses, a failed tracked program, commands, and stepping down.
   */
  private @Nullable HandoverStage startNext(ClockReading now) {
    stop.onHandoverIdle(now);
    if (stop.isPreparing()) {
      return requestHealthReports(now);
    }
    HandoverPlan floatingPlan = floating.takeDuePlan();
    if (floatingPlan != null || stop.isRequested()) {
      return floatingPlan == null ? null : startPlan(floatingPlan, now);
    }
    HandoverPlan programPlan = TrackedProgramRules.planReturnFromStandby(context);
    if (programPlan != null) {
      return startPlan(programPlan, now);
    }
    if (queue.isEmpty() && automaticUndrain.isPending() && !context.isResigning()) {
      automaticUndrain.prepareAttempt(now);
      if (automaticUndrain.isDue(now)) {
        queue.add(automaticUndrain.startAttempt(now));
      }
    }
    if (queue.isEmpty() && !context.isResigning()) {
      Optional.ofNullable(drainKeeper.takeDueCommand(now)).ifPresent(queue::add);
    }
    stepDown.prepareAttempt(now);
    boolean due = stepDown.isDue() || !queue.isEmpty();
    if (!due || context.isResigning()) {
      return null;
    }
    command = queue.poll();
    catchUp.onCommand(operatorCommand() != null, now);
    return requestHealthReports(now);
  }

  private HandoverStage requestHealthReports(ClockReading now) {
    context.localHealth().refreshInputs();
    lastRequestId = HealthReportComparer.nextRequestId(lastRequestId);
    return new Evaluating(lastRequestId, now.nanos() + PEER_TIMEOUT_NANOS);
  }

  /** Applies the rules for this kind of handover to the reports that have arrived so far. */
  private @Nullable HandoverStage evaluate(Evaluating evaluating, ClockReading now) {
    boolean beforeDeadline = now.nanos() < evaluating.deadline();
    if (beforeDeadline && !context.instances().isStatusCurrent()) {
      return evaluating;
    }
    HealthReportComparer reports = HealthReportComparer.forRequest(evaluating.requestId(), context);
    if (stop.isPreparing()) {
      return applyDecision(stop.evaluate(reports), evaluating, now);
    }
    if (command == null) {
      HandoverPlan plan = stepDown.evaluate(reports, beforeDeadline, now);
      stepDown.onAttempted(now);
      if (plan != null) {
        return startPlan(plan, now);
      }
      return beforeDeadline && stepDown.shouldKeepWaiting(reports) ? evaluating : null;
    }
    HandoverDecision decision =
        switch (command.command()) {
          case HandoverCommand.Switchover s ->
              new SwitchoverRules(context, reports, s.request(), s.dryRun()).evaluate();
          case HandoverCommand.DrainDirector(var drain) when isAutomaticUndrain() ->
              automaticUndrain.evaluate(reports, drain, now);
          case HandoverCommand.DrainDirector(var drain) ->
              new DirectorDrainRules(context, reports, drain, context.groups()).evaluate();
          case HandoverCommand.DrainSite s ->
              new SiteDrainRules(context, reports, s.site(), s.request()).evaluate();
        };
    return applyDecision(decision, evaluating, now);
  }

  private @Nullable HandoverStage applyDecision(
      HandoverDecision decision, Evaluating evaluating, ClockReading now) {
    return switch (decision) {
      case HandoverDecision.Proceed(HandoverPlan plan) -> {
        HandoverDecision refusal = concurrent.refusal(operatorCommand(), plan);
        yield refusal == null
            ? startPlan(plan, now)
            : applyDecision(new HandoverDecision.Wait(refusal), evaluating, now);
      }
      case HandoverDecision.Finish(HandoverCommand.Outcome outcome) -> {
        if (isAutomaticUndrain()) {
          automaticUndrain.onRefused(outcome, now);
        }
        yield respond(outcome);
      }
      case HandoverDecision.Wait _ when now.nanos() < evaluating.deadline() -> evaluating;
      case HandoverDecision.Wait(HandoverDecision.Finish _) when catchUp.excuses(evaluating, now) ->
          requestHealthReports(now);
      case HandoverDecision.Wait(var onTimeout) -> applyDecision(onTimeout, evaluating, now);
    };
  }

  private HandoverStage startPlan(HandoverPlan plan, ClockReading now) {
    automaticUndrain.onHandoverStarted(command);
    concurrent.onHandoverStarted();
    notices.onHandoverStarted(command == null ? null : command.command(), plan);
    context.instances().setPlannedMove(notices.plannedMove(List.of()));
    return plan.preparation() instanceof PreparePeers
        ? new Preparing(plan, now.nanos() + PEER_TIMEOUT_NANOS)
        : moveInstances(plan, now);
  }

  private @Nullable HandoverStage awaitPreparation(Preparing preparing, ClockReading now) {
    HandoverPlan plan = preparing.plan();
    if (plan.preparation() instanceof PreparePeers(List<InetAddress> peers, boolean required)) {
      boolean inTime = now.nanos() < preparing.deadline();
      boolean awaitsAll = inTime && stop.awaitsAllSites(now);
      var unprepared = new ArrayList<>(awaitsAll ? peers : context.essentialPeers(plan));
      unprepared.removeAll(context.peersMatching(DirectorSummary::assistingHandover));
      if (!unprepared.isEmpty() && inTime) {
        return preparing;
      }
      if (!unprepared.isEmpty() && required && command != null) {
        return respond(
            HandoverResults.successorUnprepared(command.command(), plan, unprepared.getFirst()));
      }
    }
    return new Flushing(plan, now.nanos(), now.nanos() + PEER_TIMEOUT_NANOS);
  }

  private HandoverStage awaitFlush(Flushing flushing, ClockReading now) {
    HandoverPlan plan = flushing.plan();
    boolean flushed =
        tables.areWithheldConnectionsSynced(
            plan::linkOf, flushing.since(), stop.awaitsAllSites(now));
    // The move addresses instances by name, and a reload that VRRP has not acknowledged yet may
    // have changed the names.
    boolean ready =
        flushed && context.instances().isStatusCurrent() && now.nanos() >= nextMoveAllowedAt;
    if (!ready && now.nanos() < flushing.deadline()) {
      return flushing;
    }
    return context.needsReevaluation(plan) || concurrent.hasCrossed(operatorCommand(), plan)
        ? requestHealthReports(now)
        : moveInstances(plan, now);
  }

  private HandoverStage moveInstances(HandoverPlan plan, ClockReading now) {
    if (command != null && isFromOperator()) {
      drainKeeper.onMove(command.command(), plan, now);
    }
    long interval = plan.maxAdvertIntervalNanos();
    List<String> names = plan.currentInstanceNames(context.instances().all());
    if (!names.isEmpty()) {
      context.instances().move(plan.vrrpMove(), names);
      // After this director has taken VIPs back, a third VRRP router may go by the former master's
      // last advert until our next one arrives. If we resigned in that time, it could take over
      // ahead of the healthy backups even though it cannot forward. The next move therefore waits a
      // little over one advert interval.
      boolean thirdRouterMayLag = plan.isReturn() && context.peers().electionPeers().size() > 1;
      nextMoveAllowedAt = now.nanos() + (thirdRouterMayLag ? interval * 5 / 4 : 0);
    }
    return new Moving(
        plan, now.nanos(), now.nanos() + 5 * interval + MOVE_TIMEOUT_MARGIN_NANOS, Map.of());
  }

  /**
   * Waits for the elections and then for the providers of floating addresses. Then applies the
   * plan's drain to the announced routes.
   */
  private HandoverStage awaitMove(Moving moving, ClockReading now) {
    boolean beforeDeadline = now.nanos() < moving.deadline();
    if (beforeDeadline && !context.instances().isStatusCurrent()) {
      return moving;
    }
    var states = VrrpFailoverGroup.byRouterId(context.instances().all());
    HandoverPlan plan = moving.plan().withNewlyElected(states);
    Map<String, Long> settledAt = new HashMap<>(moving.settledAt());
    for (VrrpFailoverGroup group : plan.reportedGroups()) {
      if (!group.updatedFrom(states).isResigning()) {
        settledAt.putIfAbsent(group.first().name(), now.nanos());
      }
    }
    if (beforeDeadline && waitsForCompletion() && settledAt.size() < plan.reportedGroups().size()) {
      return new Moving(plan, moving.since(), moving.deadline(), settledAt);
    }
    var settled = new Moving(plan, moving.since(), context.providerDeadline(plan), settledAt);
    boolean awaitsProvider =
        command != null && waitsForCompletion() && now.nanos() < settled.deadline();
    if (awaitsProvider && stepDown.isFailingClients(now)) {
      // Clients fail here until this director steps down, which it cannot do during a command. The
      // command therefore stops waiting for the provider as soon as an attempt is due.
      stepDown.prepareAttempt(now);
      awaitsProvider = !stepDown.isDue();
    }
    if (awaitsProvider) {
      return settled;
    }
    List<SwitchoverAnswer> moves =
        HandoverResults.groupResults(settled, waitsForCompletion(), context, now);
    switch (plan.drain()) {
      case HandoverPlan.NoDrain _ -> {}
      case HandoverPlan.DirectorDrain _ ->
          context.drains().director().setRoutesDrained(!plan.isReturn(), now);
      case HandoverPlan.StopDrain _ -> context.drains().drainForStop();
      case HandoverPlan.SiteDrain(String name) ->
          context.drains().setSiteDrained(name, !plan.isReturn(), now);
    }
    return new Confirming(plan, moves, now.nanos() + PEER_TIMEOUT_NANOS);
  }

  /**
   * Returns whether the handover lasts until the other directors have the clients. Only {@code
   * --no-wait} ends it earlier.
   */
  private boolean waitsForCompletion() {
    return command == null || command.command().waitsForClients();
  }

  private @Nullable HandoverStage awaitConfirmation(Confirming confirming, ClockReading now) {
    HandoverPlan plan = confirming.plan();
    if (now.nanos() < confirming.deadline()
        && !Collections.disjoint(context.unconfirmedPeers(plan), context.reportingPeers())) {
      return confirming;
    }
    boolean drainsThisDirector = plan.drainsDirectorIn(context.drains().siteName());
    return drainsThisDirector
            && !plan.isReturn()
            && waitsForCompletion()
            && context.announcements().reporter() != null
        ? Emptying.start(plan, confirming.moves(), now.nanos())
        : finish(plan, confirming.moves(), now);
  }

  /**
   * Samples the packet counters of the announced addresses until two samples are equal. Each sample
   * takes two rounds: one requests the counters, and the next reads them.
   */
  private @Nullable HandoverStage awaitEmpty(Emptying emptying, ClockReading now) {
    if (now.nanos() < emptying.deadline()) {
      return emptying;
    }
    HandoverPlan plan = emptying.plan();
    if (!emptying.countersRequested()) {
      context.localHealth().readCounters();
      return emptying.withCountersRequested();
    }
    long packets = context.announcedPacketCount();
    AnnounceReporter routes = context.announcements().reporter();
    if (packets == emptying.lastPacketCount() || routes == null) {
      return finish(plan, emptying.moves(), now);
    }
    if (emptying.elapsedSeconds() >= EMPTYING_TIMEOUT_SECONDS) {
      lingerUntil = now.nanos() + DualMasterTracker.CONVERGENCE_NANOS;
      return respond(
          HandoverResults.stillServing(plan, emptying.moves(), routes, EMPTYING_TIMEOUT_SECONDS));
    }
    // The kernel's IPVS, which is the data plane behind the firewall, updates its counters only
    // every two seconds, so its samples are three seconds apart instead of one.
    return emptying.withNextSample(packets, loader.behindFirewall() ? 3 : 1, now);
  }

  /** Completes the handover, and returns null as the next stage. */
  private @Nullable HandoverStage finish(
      HandoverPlan plan, List<SwitchoverAnswer> moves, ClockReading now) {
    boolean moved =
        !(plan.drain() instanceof HandoverPlan.NoDrain)
            || moves.stream().anyMatch(move -> move.result() != MoveResult.NOBODY);
    if (moved && plan.preparation() instanceof PreparePeers) {
      lingerUntil = now.nanos() + DualMasterTracker.CONVERGENCE_NANOS;
    }
    if (command == null) {
      stepDown.onAttempted(now);
      return null;
    }
    var outcome = HandoverResults.completed(command.command(), plan, moves, context);
    boolean ipvs = loader.behindFirewall() && isFromOperator();
    return awaitCopies(ConnectionCopyWait.start(context, plan, outcome, ipvs, now.nanos()), now);
  }

  private @Nullable HandoverStage awaitCopies(Copying copying, ClockReading now) {
    var outcome = ConnectionCopyWait.outcome(copying, context.peers(), now.nanos());
    return outcome == null ? copying : respond(outcome);
  }

  /**
   * Ends the current command, sends its response if a client waits for one, and returns null as the
   * next stage.
   */
  private @Nullable HandoverStage respond(HandoverCommand.Outcome outcome) {
    if (command != null && isFromOperator()) {
      drainKeeper.onOutcome(command.command(), outcome);
      out.add(new DirectorEffect.RespondToCommand(command.commandId(), outcome));
    }
    command = null;
    return null;
  }

  private @Nullable HandoverCommand operatorCommand() {
    return command != null && isFromOperator() ? command.command() : null;
  }

  private boolean isFromOperator() {
    return command != null
        && !isAutomaticUndrain()
        && command.commandId() != DrainKeeper.COMMAND_NUMBER;
  }

  private boolean isAutomaticUndrain() {
    return command != null && command.commandId() == AutomaticUndrain.COMMAND_NUMBER;
  }

  /** Returns the part that ends a {@code drain director --until-restart}, as after an upgrade. */
  public AutomaticUndrain automaticUndrain() {
    return automaticUndrain;
  }

  /** Returns the time at which {@link #reconcile} is due if no input arrives earlier. */
  public long nextDeadline() {
    if (stageChanged) {
      return 0;
    }
    return stage != null ? stage.deadline() : lingering ? lingerUntil : ClockReading.NEVER;
  }

  /**
   * Returns the notice that informs the peers why this director moves VRRP instances, or null if it
   * moves none.
   */
  public @Nullable HandoverNotice notice() {
    return lingering && command != null && stage instanceof Evaluating
        ? HandoverCauseTracker.earlyNotice(command.command(), context.instances().all())
        : notices.notice();
  }

  /**
   * Returns whether the peers' switchovers and drains must wait for this director. While Emptying,
   * they need not, because its summary already shows the drain.
   */
  public boolean isLeaving() {
    HandoverCommand running = stage instanceof Emptying ? null : operatorCommand();
    return context.isResigning() || (running != null && running.movesAway());
  }

  /** Returns whether a handover is in any of its stages. */
  public boolean isBusy() {
    return stage != null;
  }

  /** Returns the ID of the health request to publish to the peers, or 0 if no report is needed. */
  public long healthRequestId() {
    return stage instanceof Evaluating evaluating ? evaluating.requestId() : 0;
  }

  /**
   * Returns whether addresses are moving or have just moved. For as long as this is true, the peers
   * do not reset connections that they do not know.
   */
  public boolean isHandingOver() {
    return lingering || stop.isHandover() || (stage != null && !(stage instanceof Evaluating));
  }
}
