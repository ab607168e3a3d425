/**
 * The director: the one place in sluice that decides which services run and which host serves which
 * virtual address. It has no clock, threads or I/O, and the daemon runs it on its core thread.
 *
 * <ol>
 *   <li>The daemon passes facts from the drivers, the kernel and the operator to {@link
 *       Director#on}, which routes each one to the {@link DirectorComponents} that own the affected
 *       state. The parts are in the subpackages.
 *   <li>{@link Director#reconcile} runs the parts in a fixed order, and returns the effects for the
 *       daemon to carry out. The data plane gets its table before VRRP, routers and peers learn
 *       that this director is ready.
 *   <li>As the last step, {@link DirectorSummaryBuilder} builds the summary that is published to
 *       the other directors.
 * </ol>
 *
 * <p>Reports read the state through {@link DirectorView}. The package {@code port} defines the
 * inputs and effects.
 */
@NullMarked
package dev.sluice.director;

import org.jspecify.annotations.NullMarked;
