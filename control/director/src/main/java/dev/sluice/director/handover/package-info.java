/**
 * Decides whether VIPs may move from one live director to another, and carries out such moves
 * without losing connections. The takeover from a dead master does not pass through this package,
 * because VRRP performs it alone. All classes run on the director's core thread, and use no clock
 * and no I/O.
 *
 * <h2>What starts a handover</h2>
 *
 * <p>An operator's command is evaluated by {@link SwitchoverRules}, {@link DirectorDrainRules} or
 * {@link SiteDrainRules}. Other handovers start without a command: {@link StepDownPolicy} makes a
 * failing master step down, {@link FloatingIpHandoverRules} does the same when a provider refuses
 * to move an address, {@link TrackedProgramRules} ends a standby when the master's tracked program
 * fails, {@link AutomaticUndrain} ends a drain after a restart, and {@link ShutdownHandoverRules}
 * hands over before the daemon stops. They all reach the rest of the director through {@link
 * HandoverContext}.
 *
 * <h2>The stages</h2>
 *
 * <p>{@link Handover} runs one handover at a time through the stages of {@link HandoverStage}.
 *
 * <ol>
 *   <li><b>Evaluating.</b> The director requests health reports from its peers. {@link
 *       SuccessorChoice} predicts which backup would win the election. {@link HealthReportComparer}
 *       builds a {@link DirectorServingState} for both directors, {@link DirectorComparison} lists
 *       the {@link SuccessorShortcoming}s that clients would notice, and a {@link VipMovePolicy}
 *       selects those that are {@link VipMoveBlockers} for this kind of move. The result is a
 *       {@link HandoverDecision}: to refuse, to wait for more reports, or to proceed with a {@link
 *       HandoverPlan}.
 *   <li><b>Preparing.</b> The peers stop resetting connections that they do not know yet. {@link
 *       HandoverCauseTracker} informs them of the handover's cause, for their logs.
 *   <li><b>Flushing.</b> Connection sync sends the connections that it has withheld. If the
 *       successor may have changed meanwhile, the handover is evaluated again.
 *   <li><b>Moving.</b> The VRRP masters resign with priority 0, or the instances end their standby,
 *       and the providers move the floating addresses. A drain then changes the class of the
 *       announced routes.
 *   <li><b>Confirming.</b> The peers confirm the drain or undrain of a site.
 *   <li><b>Emptying.</b> A drained director waits until routers send no more packets to its
 *       announced addresses.
 * </ol>
 *
 * <p>Finally, {@link HandoverResults} builds the response to the command.
 *
 * <h2>Preemption</h2>
 *
 * <p>A backup that preempts, or a director that starts to announce an address, takes clients
 * without any of these stages. {@link PreemptionGuard} applies the same comparison to each such
 * {@link AutomaticTakeover}, and holds it back while it would harm clients.
 *
 * <p>The tables of stages and rules are in docs/architecture.md.
 */
@NullMarked
package dev.sluice.director.handover;

import org.jspecify.annotations.NullMarked;
