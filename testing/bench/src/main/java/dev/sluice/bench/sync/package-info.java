/**
 * Measures whether connection sync keeps established connections alive through a failover. Other
 * benchmarks also use this package's echo server and idle connections.
 */
@NullMarked
package dev.sluice.bench.sync;

import org.jspecify.annotations.NullMarked;
