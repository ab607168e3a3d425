/**
 * {@code sluice simulate} for announced addresses. Directors are those of the simulator; this
 * package adds the routers, the faults of the command line, and the rule that runs are held against
 * (docs/development/behavior.md#the-simulation-of-announced-vips).
 */
@NullMarked
package dev.sluice.cli.simulate.fabric;

import org.jspecify.annotations.NullMarked;
