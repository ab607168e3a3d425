/**
 * Decides which real servers of a virtual service get traffic, and with what weight. All classes
 * are immutable values or pure functions without a clock or I/O. The director calls them on the
 * core thread.
 *
 * <ol>
 *   <li>The director passes a {@link dev.sluice.lvs.pool.PoolInput}, such as a health check result
 *       or a reload, to the service's {@link dev.sluice.lvs.pool.ServicePool}.
 *   <li>The pool updates the affected {@code PoolMember}, which holds one server and its check
 *       results.
 *   <li>The pool applies the rules that span several servers, in this order: {@code
 *       KeepLastServerRule}, {@code ReportedWeightRule}, {@code NewServerProbationRule}, {@code
 *       KubernetesNodeRule} and {@code SlowStartRule}.
 *   <li>{@code QuorumState} decides whether enough servers are alive, and whether a fallback is
 *       needed: the sorry server, {@code fail_open}, or the servers of another site.
 *   <li>The step returns the next pool and the {@link dev.sluice.lvs.pool.PoolEvent}s for the log
 *       and the notify scripts. {@code DesiredServiceBuilder} builds the service's entry for the
 *       data plane on demand.
 * </ol>
 *
 * <p>{@link dev.sluice.lvs.pool.PassiveCheck} is a separate state machine. It ejects servers based
 * on the data plane's handshake counters instead of health checks.
 */
@NullMarked
package dev.sluice.lvs.pool;

import org.jspecify.annotations.NullMarked;
