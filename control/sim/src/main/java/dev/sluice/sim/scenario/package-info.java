/**
 * Describes the input of a simulation run. A {@code FaultScenario} combines a {@code
 * ClusterLayout}, a list of {@code Fault}s and a seed, all of which are immutable values. {@code
 * ScenarioConfigGenerator} generates the directors' configuration files from a scenario.
 */
@NullMarked
package dev.sluice.sim.scenario;

import org.jspecify.annotations.NullMarked;
