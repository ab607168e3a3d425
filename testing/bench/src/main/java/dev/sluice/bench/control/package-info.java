/** Steering a running director: what a change costs, and whether clients notice it. */
@NullMarked
package dev.sluice.bench.control;

import org.jspecify.annotations.NullMarked;
