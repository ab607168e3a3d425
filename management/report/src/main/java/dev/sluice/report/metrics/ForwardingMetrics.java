package dev.sluice.report.metrics;

import dev.sluice.api.status.Serving;
import dev.sluice.report.status.ServiceSnapshot;
import java.io.IOException;
import java.lang.foreign.Arena;

/**
 * Collects two Prometheus gauges about services: which ones this director cannot forward although
 * their checks pass, and which ones are on standby because their clients go to another director.
 * {@link PrometheusMetricsWriter} creates an instance for each scrape, adds every service, and then
 * writes the result.
 */
final class ForwardingMetrics {
  private final MetricSampleTable notForwarded;
  private final MetricSampleTable standby;

  ForwardingMetrics(Arena arena) {
    notForwarded = new MetricSampleTable(arena, 1);
    standby = new MetricSampleTable(arena, 1);
  }

  void add(ServiceSnapshot service) {
    boolean getsClients = service.serving().isHere() || service.serving() == Serving.LOCAL;
    if (service.unforwarded() != null) {
      notForwarded.add(
          PrometheusLabelBuffer.of(
              "service", service.name(), "clients", getsClients ? "here" : "elsewhere"),
          1);
    }
    if (!getsClients) {
      standby.add(PrometheusLabelBuffer.of("service", service.name()), 1);
    }
  }

  void write(PrometheusTextEncoder out) throws IOException {
    out.family(
            "sluice_service_not_forwarded",
            PrometheusTextEncoder.Type.GAUGE,
            "1 while this director cannot forward the service; the label says where its"
                + " clients go.")
        .add(notForwarded, 0);
    out.family(
            "sluice_service_standby",
            PrometheusTextEncoder.Type.GAUGE,
            "1 while the clients of the service do not come to this director.")
        .add(standby, 0);
  }
}
