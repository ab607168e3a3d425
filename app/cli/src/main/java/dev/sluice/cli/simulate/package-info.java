/**
 * Implements {@code sluice simulate}, which predicts the effect of failures from real configuration
 * files, on a simulated clock and network.
 *
 * <p>{@link SimulateCommand} reads the options, and {@link SimulationLauncher} loads the files. For
 * VRRP, {@link VrrpFaultParser} parses the faults, the module {@code sim} runs them, and {@link
 * VrrpSimulationReport} prints the result. The subpackage {@code fabric} does the same for
 * announced addresses.
 */
@NullMarked
package dev.sluice.cli.simulate;

import org.jspecify.annotations.NullMarked;
