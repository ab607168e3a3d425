/**
 * Finds faults between a director and its clients or servers, by one rule: the same probe fails
 * here, and passes on a peer (docs/development/paths.md).
 *
 * <ol>
 *   <li>{@link PathSuspects} names the probes that are worth a comparison. {@link NeighborWatch}
 *       adds those of networks in which nobody answers.
 *   <li>{@link PathComparison} runs them in rounds with one of the {@link Witnesses}, and keeps a
 *       {@link ProbeTrial} for each. A proved fault goes to the plane's state, and so counts as
 *       "cannot forward".
 *   <li>{@link PathProber} runs the probes, also those that a peer asks for.
 * </ol>
 */
@NullMarked
package dev.sluice.director.path;

import org.jspecify.annotations.NullMarked;
