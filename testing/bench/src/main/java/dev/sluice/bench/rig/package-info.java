/**
 * What all benchmarks share. {@link BenchRun} has the options, {@link DaemonPair} and {@link Lan}
 * build lab networks, and {@link SyntheticClients} generates load. {@link CpuUsage} and {@link
 * Footprint} sample a process, and {@link Measurements}, {@link Spread} and {@link Table} summarize
 * and print the results.
 */
@NullMarked
package dev.sluice.bench.rig;

import org.jspecify.annotations.NullMarked;
