/** What has to hold in every run. It is judged by the world, not by what the directors believe. */
@NullMarked
package dev.sluice.sim.invariant;

import org.jspecify.annotations.NullMarked;
