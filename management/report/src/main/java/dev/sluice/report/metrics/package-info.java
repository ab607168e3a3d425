/** The daemon in numbers, for Prometheus and what reads its text format. */
@NullMarked
package dev.sluice.report.metrics;

import org.jspecify.annotations.NullMarked;
