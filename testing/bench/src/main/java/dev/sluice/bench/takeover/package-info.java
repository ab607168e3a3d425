/**
 * Measures which client requests fail when a director of a real pair fails or hands over. The
 * package has three benchmarks, which share the lab {@link Network}, the {@link Client}s and the
 * {@link Server}s.
 *
 * <p>{@link TakeoverBench} applies each {@link MatrixEvent} to a few kinds of service, and prints a
 * {@link TakeoverMatrix} of failed requests. {@link PairwiseBench} applies a seeded {@link Series}
 * of events to services that combine all pairs of {@link Features}, and {@link FailureClassifier}
 * separates documented limits from bugs. {@link FaultsBench} injects each {@link Fault} into a
 * {@link FaultSetup}, and measures the {@link Outage} and the moves of the VIP.
 *
 * <p>The benchmark's thread injects the events. All traffic runs on the single thread of the {@link
 * TrafficLoop}, and is counted in a {@link Tally}.
 */
@NullMarked
package dev.sluice.bench.takeover;

import org.jspecify.annotations.NullMarked;
