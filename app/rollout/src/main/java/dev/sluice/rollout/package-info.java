/**
 * Changes the configuration files of all directors of a cluster, for {@code sluice apply --all} and
 * {@code sluice rollback --all}. Such a change is a <em>rollout</em>. It runs outside the daemons:
 * the operator's command is the coordinator, and it starts an agent process on each director,
 * through ssh if necessary.
 *
 * <p>The new files first run on <em>trial</em>: they serve real clients, but are not installed, and
 * the daemon reverts them unless they are confirmed. The coordinator works on its main thread, in
 * this order:
 *
 * <ol>
 *   <li>The command reads its options and the {@link RolloutSourceFile}, and starts a {@link
 *       RolloutCoordinator}. {@code sluice edit} first fills an {@link EditFolder}.
 *   <li>{@link RolloutPreflight} locks the directors, and lets each validate the files. {@link
 *       ReferencedFileDistribution} adds the scripts and certificates that a director lacks.
 *   <li>{@link RolloutSafetyRules}, {@link RolloutRevisionRules}, {@link RolloutSyncCheck}, {@link
 *       ClientLossRules} and other checks collect {@link RolloutBlockers}, which refuse the change.
 *   <li>{@link RolloutOrderPlanner} chooses an order that keeps the VIPs in place, and {@link
 *       RolloutTrialRunner} runs the trials while {@link SiteClientMonitor} watches for lost
 *       clients.
 *   <li>{@link RolloutCoordinator} confirms the files on all directors, or reverts all trials.
 * </ol>
 *
 * <p>On each director, {@link RolloutAgentProcess} receives the steps in the format of {@link
 * RolloutProtocolCodec}, and {@link RolloutAgent} executes them. {@link TrialHealthGate} decides
 * there whether a trial is healthy, and {@link LocalRolloutAgentHost} talks to the daemon and
 * writes the files.
 */
@NullMarked
package dev.sluice.rollout;

import org.jspecify.annotations.NullMarked;
