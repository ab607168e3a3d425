package dev.sluice.director.handover;

import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Order;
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
 * undrain director} on the operator's behalf.
 *
 * <p>The command passes through {@link Handover} and is subject to the same rules as an operator's.
 * If it is refused, this class reports a problem and retries every few seconds. {@link Handover}
 * owns the instance and calls it on the core thread.
 */
public final class AutomaticReturn {
  /** The command number that marks the automatic undrain. No client waits for its response. */
  static final long COMMAND_NUMBER = Long.MIN_VALUE;

  /**
   * Retries are spaced out, because each one makes the peers send full health reports and delays
   * other commands.
   */
  private static final long RETRY_INTERVAL_NANOS = 5 * Moment.SECOND;

  private final Situation context;

  /** The names of the VRRP instances to undrain, or null if no undrain is pending. */
  private @Nullable Set<String> pendingInstances;

  private long nextAttemptAt;
  private long firstAttemptAt = Moment.NEVER;

  /**
   * Whether the current attempt uses {@code --force}, and so covers only groups with a degraded
   * master.
   */
  private boolean forced;

  private @Nullable String lastRefusal;

  AutomaticReturn(Situation context) {
    this.context = context;
  }

  /** Reads from the previous daemon's stored state which instances have to be undrained. */
  public void on(Input.Restored restored) {
    pendingInstances = restored.returning();
  }

  /**
   * Records that a handover has been accepted. Any accepted drain or undrain of this director,
   * including an operator's, ends the pending undrain.
   *
   * @param command the command that started the handover, or null if there is none
   */
  void onHandoverStarted(Input.@Nullable Ordered command) {
    if (command != null && command.order() instanceof Order.DrainDirector) {
      lastRefusal = null;
      // A forced attempt covers only some groups, so the undrain stays pending for the others.
      if (command.number() != COMMAND_NUMBER || !forced) {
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
  void prepareAttempt(Moment now) {
    if (mayAttempt(now)) {
      forced = false;
      if (returningGroups().isEmpty() && context.drains().directorSince() == null) {
        cancel();
      }
    }
  }

  /**
   * Returns whether the restarted director knows enough about the cluster to attempt the undrain.
   */
  boolean isDue(Moment now) {
    return mayAttempt(now)
        && context.readiness().hasCaughtUp()
        && returningGroups().stream()
            .flatMap(group -> group.members().stream())
            .allMatch(AutomaticReturn::knowsMasterOrIsFaulty);
  }

  private boolean mayAttempt(Moment now) {
    return isPending() && now.nanos() >= nextAttemptAt && context.instances().isCurrent();
  }

  /**
   * Starts an attempt and returns its command. After a refusal, the command is forced if a tracker
   * has reduced the current master's priority.
   */
  Input.Ordered startAttempt(Moment now) {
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
    return new Input.Ordered(COMMAND_NUMBER, new Order.DrainDirector(undrain));
  }

  /**
   * Evaluates the undrain like an operator's, with one addition. As after any other start, an
   * announcement is delayed for up to {@code sync_wait} while a peer that announces the same
   * address sees a server in a different state.
   */
  HandoverDecision evaluate(HealthReports reports, DirectorOrder command, Moment now) {
    HandoverDecision decision =
        new DirectorDrainRules(context, reports, command, returningGroups()).evaluate();
    boolean withinSyncWait =
        !forced && now.nanos() - firstAttemptAt < context.peers().syncWait().toNanos();
    if (withinSyncWait && decision instanceof HandoverDecision.Proceed) {
      for (Peer peer : context.peers().all()) {
        Set<InetAddress> shared = new HashSet<>(context.announcedAddresses());
        shared.retainAll(peer.summary() == null ? Set.of() : peer.summary().announced());
        List<Difference> delays =
            MoveRule.ANNOUNCE.blockers(reports.compare(Node.of(peer), Node.LOCAL, shared)).delays();
        if (!shared.isEmpty() && !delays.isEmpty()) {
          return new HandoverDecision.Wait(DrainDecisions.refuse(delays.getFirst().text()));
        }
      }
    }
    return decision;
  }

  private boolean hasDegradedMaster(InstanceGroup group) {
    return group.members().stream().anyMatch(context.instances().masters()::isLowered);
  }

  /** Until an instance knows its master, it is unknown whose clients the undrain would take. */
  private static boolean knowsMasterOrIsFaulty(Instance instance) {
    return instance.master() != null || instance.state() == VrrpState.FAULT;
  }

  /** Returns the groups that the current attempt undrains. All other groups stay on standby. */
  private List<InstanceGroup> returningGroups() {
    Set<String> names = Objects.requireNonNullElse(pendingInstances, Set.of());
    return context.groups().stream()
        .filter(group -> group.isOnStandby() && !Collections.disjoint(group.names(), names))
        .filter(group -> !forced || hasDegradedMaster(group))
        .toList();
  }

  /** Records why an attempt was refused, and schedules the next one. */
  void onRefused(Order.Outcome outcome, Moment now) {
    nextAttemptAt = now.nanos() + RETRY_INTERVAL_NANOS;
    lastRefusal =
        outcome instanceof Order.Drained(DirectorAnswer response) ? response.reason() : null;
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
