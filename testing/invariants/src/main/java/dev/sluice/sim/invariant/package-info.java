/**
 * Checks the properties that a cluster must have in every simulator run. The checks rely on the
 * injected faults and on what happens to packets, not on what the directors believe.
 *
 * <ol>
 *   <li>{@link InvariantChecker} registers the checkers as watchers of a simulated world, and
 *       advances its clock.
 *   <li>The world reports faults, commands, adverts, and forwarded and lost packets. Each {@link
 *       Invariant} has a checker, such as {@link ClientInvariant}, except for the few that {@link
 *       InvariantChecker} and {@link Violation} detect themselves.
 *   <li>A lost client needs an {@link Excuse}. The checkers find it with the help of {@link
 *       FaultWindows} (time limits), {@link ConnectivityOracle} (which directors were connected),
 *       {@link HandicapOracle} and {@link CapabilityOracle} (what a director could do), and the
 *       logs of commands.
 *   <li>The first failed check throws a {@link Violation}. {@link RunCoverage} counts what the run
 *       has covered.
 * </ol>
 *
 * <p>A run has its own instances and uses a single thread. Times are nanoseconds of the simulated
 * clock. See docs/development/simulator.md.
 */
@NullMarked
package dev.sluice.sim.invariant;

import org.jspecify.annotations.NullMarked;
