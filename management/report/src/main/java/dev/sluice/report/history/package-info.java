/**
 * Keeps the history that reports need beyond the current state. {@link TrafficRecorder} records the
 * last hour of traffic, {@link ProblemHistory} knows when each problem began, and {@link
 * FailoverTracker} detects flapping instances. {@link StoredEventSelector} selects stored events
 * for {@code sluice why}.
 */
@NullMarked
package dev.sluice.report.history;

import org.jspecify.annotations.NullMarked;
