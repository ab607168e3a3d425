/**
 * The part of {@code sluice simulate} for directors that announce their VIPs as routes. {@link
 * FabricFaultParser} parses the faults, {@link FabricSimulation} runs the simulator, and {@link
 * FabricTextFormatter} or {@link FabricJsonFormatter} prints the result.
 */
@NullMarked
package dev.sluice.cli.simulate.fabric;

import org.jspecify.annotations.NullMarked;
