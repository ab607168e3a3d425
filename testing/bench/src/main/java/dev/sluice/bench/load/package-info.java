/**
 * Measures the CPU time and memory of real daemons, when they are idle and under sustained load.
 * The benchmarks cover connection sync, the connection log and persistence, and include a soak test
 * of half an hour.
 */
@NullMarked
package dev.sluice.bench.load;

import org.jspecify.annotations.NullMarked;
