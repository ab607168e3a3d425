/** A forwarding plane in memory, which treats connections as the eBPF plane does. */
@NullMarked
package dev.sluice.sim.plane;

import org.jspecify.annotations.NullMarked;
