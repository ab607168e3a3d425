package dev.sluice.director.handover;

import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorDrainState;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Ends a {@code drain director --until-restart} after the daemon has restarted, by issuing {@code
 * undrain director} on the operator's behalf. The drain has moved this director's VIPs to its
 * peers, for example for an upgrade, and has left its VRRP instances on <em>standby</em>, in which
 * they do not preempt. The undrain lets the VIPs return.
 *
 * <p>The command passes through {@link Handover} and is subject to the same rules as an operator's.
 * If it is refused, this class reports a problem and retries every few seconds. {@link Handover}
 * owns the instance and calls it on the core thread.
 */
public final class AutomaticUndrain {
  /** The command number that marks the automatic undrain. No client waits for its response. */
  static final long COMMAND_NUMBER = Long.MIN_VALUE;

  /**
   * Retries are spaced out, because each one makes the peers send full health reports and delays
   * other commands.
   */
  private static final long RETRY_INTERVAL_NANOS = 5 * ClockReading.SECOND;

  private final HandoverContext context;

  /** The names of the VRRP instances to undrain, or null if no undrain is pending. */
  private @Nullable Set<String> pendingInstances;

  private long nextAttemptAt;
  private long firstAttemptAt = ClockReading.NEVER;

  /**
   * Whether the current attempt uses {@code --force}. Such an attempt covers only the VRRP groups
   * whose master is degraded, which means that a failed tracker has reduced its priority.
   */
  private boolean forced;

  private @Nullable String lastRefusal;

  AutomaticUndrain(HandoverContext context) {
    this.context = context;
  }

  /** Reads from the previous daemon's stored state which instances have to be undrained. */
  public void on(DirectorInput.Restored restored) {
    if (restored.drain().until() instanceof DirectorDrainState.Until.Restart(Set<String> masters)) {
      pendingInstances = masters;
    }
  }

  /**
   * Records that a handover has been accepted. Any accepted drain or undrain of this director,
   * including an operator's, ends the pending undrain.
   *
   * @param command the command that started the handover, or null if there is none
   */
  void onHandoverStarted(DirectorInput.@Nullable CommandReceived command) {
    if (command != null && command.command() instanceof HandoverCommand.DrainDirector) {
      lastRefusal = null;
      // A forced attempt covers only some groups, so the undrain stays pending for the others.
      if (command.commandId() != COMMAND_NUMBER || !forced) {
        cancel();
      }
    }
  }

  private void cancel() {
    pendingInstances = null;
    lastRefusal = null;
  }

  boolean isPending() {
    return pendingInstances != null;
  }

  /**
   * Resets the previous attempt, and cancels the undrain if nothing is drained any longer. Call
   * this before {@link #isDue}.
   */
  void prepareAttempt(ClockReading now) {
    if (mayAttempt(now)) {
      forced = false;
      if (returningGroups().isEmpty() && context.drains().directorDrainedSince() == null) {
        cancel();
      }
    }
  }

  /**
   * Returns whether the restarted director knows enough about the cluster to attempt the undrain.
   */
  boolean isDue(ClockReading now) {
    return mayAttempt(now)
        && context.readiness().hasCaughtUp()
        && returningGroups().stream()
            .flatMap(group -> group.members().stream())
            .allMatch(AutomaticUndrain::knowsMasterOrIsFaulty);
  }

  private boolean mayAttempt(ClockReading now) {
    return isPending() && now.nanos() >= nextAttemptAt && context.instances().isStatusCurrent();
  }

  /**
   * Starts an attempt and returns its command. After a refusal, the command is forced if a tracker
   * has reduced the current master's priority.
   */
  DirectorInput.CommandReceived startAttempt(ClockReading now) {
    nextAttemptAt = now.nanos() + RETRY_INTERVAL_NANOS;
    firstAttemptAt = Math.min(firstAttemptAt, now.nanos());
    forced = lastRefusal != null && returningGroups().stream().anyMatch(this::hasDegradedMaster);
    var undrain =
        new DirectorOrder(
            /* back= */ true,
            forced,
            /* waits= */ true,
            /* dryRun= */ false,
            "the restarted daemon");
    return new DirectorInput.CommandReceived(
        COMMAND_NUMBER, new HandoverCommand.DrainDirector(undrain));
  }

  /**
   * Evaluates the undrain like an operator's, with one addition. As after any other start, an
   * announcement is delayed for up to {@code sync_wait} while a peer that announces the same
   * address sees a server in a different state.
   */
  HandoverDecision evaluate(HealthReportComparer reports, DirectorOrder command, ClockReading now) {
    HandoverDecision decision =
        new DirectorDrainRules(context, reports, command, returningGroups()).evaluate();
    boolean withinSyncWait =
        !forced && now.nanos() - firstAttemptAt < context.peers().syncWait().toNanos();
    if (withinSyncWait && decision instanceof HandoverDecision.Proceed) {
      for (Peer peer : context.peers().all()) {
        Set<InetAddress> shared = new HashSet<>(context.announcedAddresses());
        shared.retainAll(peer.summary() == null ? Set.of() : peer.summary().announced());
        List<SuccessorShortcoming> delays =
            VipMovePolicy.ANNOUNCE
                .blockers(
                    reports.compare(ComparedDirector.of(peer), ComparedDirector.LOCAL, shared))
                .delays();
        if (!shared.isEmpty() && !delays.isEmpty()) {
          return new HandoverDecision.Wait(DrainDecisionFactory.refuse(delays.getFirst().text()));
        }
      }
    }
    return decision;
  }

  private boolean hasDegradedMaster(VrrpFailoverGroup group) {
    return group.members().stream().anyMatch(context.instances().masters()::isDegraded);
  }

  /**
   * Returns whether an instance has seen its master's advert, or is in FAULT and so takes no
   * clients. Until an instance knows its master, it is unknown whose clients the undrain would
   * take.
   */
  private static boolean knowsMasterOrIsFaulty(Instance instance) {
    return instance.master() != null || instance.state() == VrrpState.FAULT;
  }

  /** Returns the groups that the current attempt undrains. All other groups stay on standby. */
  private List<VrrpFailoverGroup> returningGroups() {
    Set<String> names = Objects.requireNonNullElse(pendingInstances, Set.of());
    return context.groups().stream()
        .filter(group -> group.isOnStandby() && !Collections.disjoint(group.names(), names))
        .filter(group -> !forced || hasDegradedMaster(group))
        .toList();
  }

  /** Records why an attempt was refused, and schedules the next one. */
  void onRefused(HandoverCommand.Outcome outcome, ClockReading now) {
    nextAttemptAt = now.nanos() + RETRY_INTERVAL_NANOS;
    lastRefusal =
        outcome instanceof HandoverCommand.Drained(DirectorAnswer response)
            ? response.reason()
            : null;
  }

  /**
   * Returns a problem that explains why this director is still on standby, if the last attempt was
   * refused.
   */
  public List<Problem> problems() {
    return lastRefusal == null
        ? List.of()
        : List.of(
            ProblemCode.DIRECTOR_UNFIT.of(
                Subject.DIRECTOR,
                "'undrain director' after the restart is refused, and is tried again: "
                    + lastRefusal));
  }
}
