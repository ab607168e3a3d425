/** Runs directors on a simulated clock and network. */
@NullMarked
package dev.sluice.sim;

import org.jspecify.annotations.NullMarked;
