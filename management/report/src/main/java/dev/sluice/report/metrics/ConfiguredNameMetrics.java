package dev.sluice.report.metrics;

import dev.sluice.linux.Addresses;
import dev.sluice.report.status.ServiceSnapshot;
import java.io.IOException;
import java.lang.foreign.Arena;

/**
 * Collects the Prometheus info series that map services and servers to their configured names, for
 * queries to join with. The names are not labels of the other series, because each renaming would
 * then start new series. {@link PrometheusMetricsWriter} creates an instance for each scrape.
 */
final class ConfiguredNameMetrics {
  private final MetricSampleTable services;
  private final MetricSampleTable reals;
  private final PrometheusLabelBuffer labels = new PrometheusLabelBuffer();

  ConfiguredNameMetrics(Arena arena) {
    services = new MetricSampleTable(arena, 1);
    reals = new MetricSampleTable(arena, 1);
  }

  void add(ServiceSnapshot service) {
    String name = service.configuredName();
    if (name != null) {
      services.add(labels(service).add("name", name), 1);
    }
    for (ServiceSnapshot.Real real : service.reals()) {
      String realName = real.name();
      if (realName != null) {
        String address = Addresses.text(real.endpoint().address());
        reals.add(
            labels(service)
                .add("real", Addresses.endpoint(address, real.endpoint().port()))
                .add("name", realName),
            1);
      }
    }
  }

  private PrometheusLabelBuffer labels(ServiceSnapshot service) {
    labels.truncate(0);
    return labels.add("service", service.name());
  }

  void write(PrometheusTextEncoder out) throws IOException {
    var gauge = PrometheusTextEncoder.Type.GAUGE;
    out.family("sluice_service_info", gauge, "Always 1; the service's name is a label.")
        .add(services, 0);
    out.family("sluice_real_info", gauge, "Always 1; the real server's name is a label.")
        .add(reals, 0);
  }
}
