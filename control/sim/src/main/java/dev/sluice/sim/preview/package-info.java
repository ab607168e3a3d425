/**
 * The engine of {@code sluice simulate}, which previews how a user's configuration files behave
 * under faults (docs/how-to/simulate.md). It builds a scenario from the files and the requested
 * faults, plays it in a simulated world, and records the result.
 *
 * <p>For VRRP, {@code VrrpTopology} infers the topology, {@code PlannedEventConverter} converts the
 * events, and {@code VrrpSimulationRun} records a {@code VrrpTimeline}. For directors that announce
 * routes, {@code BgpTopology} infers the topology, and {@code BgpSimulationRun} records a {@code
 * BgpSimulationResult}, in which {@code AvailabilityTracker} flags avoidable outages. {@code
 * RandomRunSummary} repeats that with random faults.
 *
 * <p>In both cases, {@code ConnectionSurvivalTracker} counts the connections that break. Each run
 * uses a single thread.
 */
@NullMarked
package dev.sluice.sim.preview;

import org.jspecify.annotations.NullMarked;
