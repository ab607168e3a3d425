/**
 * Searches for bugs with seeded random scenarios; {@link Main} is the command {@code ./dev sim}.
 *
 * <p>{@link RandomScenarios} turns a seed into a scenario, which is a cluster layout and a list of
 * faults. {@link Simulator} runs it on one thread under all invariants, and {@link RunLogger}
 * writes the log. {@link Search} runs many seeds in parallel, and reduces a failing one to the
 * faults that it needs.
 */
@NullMarked
package dev.sluice.sim.search;

import org.jspecify.annotations.NullMarked;
