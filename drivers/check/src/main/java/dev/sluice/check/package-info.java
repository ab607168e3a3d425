/**
 * Runs the health checks of real servers and tracked programs. A <em>checker</em> is a block of the
 * configuration, such as {@code HTTP_GET}. Equal checkers share one running <em>check</em>, and
 * each execution of a check is an <em>attempt</em>, or <em>try</em>.
 *
 * <ol>
 *   <li>{@code CheckEngine} receives the desired checks, and {@code CheckAssignment} computes which
 *       {@code RunningCheck}s to start, keep and stop.
 *   <li>Each check's {@code CheckScheduler} decides when the next attempt is due, and {@code
 *       AttemptLimiter} limits how many attempts run at once.
 *   <li>{@code AttemptFactory} creates the {@code CheckAttempt}, which does the I/O and ends with a
 *       {@code CheckOutcome}. The protocols are in the subpackages.
 *   <li>{@code CheckerState} applies the retry rules, and decides between up and down. The {@code
 *       CheckListener} receives the {@code CheckResult}.
 * </ol>
 *
 * <p>All of this runs on the engine's event loop, the <em>check thread</em>. Slow work, such as TLS
 * cryptography and file access, is offloaded to other threads.
 */
@NullMarked
package dev.sluice.check;

import org.jspecify.annotations.NullMarked;
