/** Thousands of virtual servers: what starting, changing and asking cost. */
@NullMarked
package dev.sluice.bench.scale;

import org.jspecify.annotations.NullMarked;
