/** The cost and the use of sharing connections. */
@NullMarked
package dev.sluice.bench.sync;

import org.jspecify.annotations.NullMarked;
