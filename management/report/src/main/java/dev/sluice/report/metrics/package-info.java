/**
 * Writes the daemon's metrics in the Prometheus text format. {@link PrometheusMetricsWriter} writes
 * sluice's own names, and {@link ExporterCompatibleMetrics} those of the exporters for keepalived
 * and IPVS. {@link PrometheusTextEncoder}, {@link MetricSampleTable} and their helpers encode the
 * samples with little heap, on the thread that serves the scrape.
 */
@NullMarked
package dev.sluice.report.metrics;

import org.jspecify.annotations.NullMarked;
