/**
 * A deterministic simulator that runs real directors on a simulated clock and network. It serves
 * {@code sluice simulate} and the randomized invariant tests; see docs/development/simulator.md.
 *
 * <p>A scenario describes the cluster and its faults. The package {@code world} plays a scenario
 * with clients and routers, {@code cluster} simulates the hosts, and {@code plane} models packet
 * forwarding. The package {@code preview} builds scenarios from a user's files and records the
 * results.
 */
@NullMarked
package dev.sluice.sim;

import org.jspecify.annotations.NullMarked;
