/** Shared by all benches: the network, the programs, rounds, spreads and the printed tables. */
@NullMarked
package dev.sluice.bench.rig;

import org.jspecify.annotations.NullMarked;
