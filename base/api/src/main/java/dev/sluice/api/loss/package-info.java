/**
 * Decides whether a configuration change has made a service lose its clients. The trial of {@code
 * apply --all} (the period in which a new configuration runs provisionally) and the daemon's
 * warning after a reload share these rules.
 *
 * <p>Before the change, the caller summarizes the service's per-second counts of connection
 * attempts in a {@code ClientTrafficBaseline}. A {@code ServiceImpact} says what the new
 * configuration alters for the service. After the change, the caller repeatedly passes both, with
 * the new counts, to {@code ClientLossEvaluator}, which returns a result and the evidence for it.
 * The package does no I/O and has no threads.
 */
@NullMarked
package dev.sluice.api.loss;

import org.jspecify.annotations.NullMarked;
