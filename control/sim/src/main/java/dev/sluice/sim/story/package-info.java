/** What a run is to be: the layout of a cluster, and the faults that befall it. Values only. */
@NullMarked
package dev.sluice.sim.story;

import org.jspecify.annotations.NullMarked;
