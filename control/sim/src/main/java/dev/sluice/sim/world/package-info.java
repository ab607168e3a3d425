/** Everything around the machines of a story: its faults, the network, routers and clients. */
@NullMarked
package dev.sluice.sim.world;

import org.jspecify.annotations.NullMarked;
