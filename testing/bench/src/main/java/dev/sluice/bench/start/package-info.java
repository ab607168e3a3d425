/**
 * Measures the time, CPU time and memory of a daemon's start, compared with keepalived, and the
 * time of {@code sluice status}.
 */
@NullMarked
package dev.sluice.bench.start;

import org.jspecify.annotations.NullMarked;
