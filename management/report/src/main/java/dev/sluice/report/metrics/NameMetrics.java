package dev.sluice.report.metrics;

import dev.sluice.linux.Addresses;
import dev.sluice.report.status.ServiceSnapshot;
import java.io.IOException;
import java.lang.foreign.Arena;

/**
 * The names of services and servers, as series to join with. As a label of the other series, a name
 * would start them anew with each renaming.
 */
final class NameMetrics {
  private final SampleTable services;
  private final SampleTable reals;
  private final Labels labels = new Labels();

  NameMetrics(Arena arena) {
    services = new SampleTable(arena, 1);
    reals = new SampleTable(arena, 1);
  }

  void add(ServiceSnapshot service) {
    String name = service.configuredName();
    if (name != null) {
      services.add(labels(service).add("name", name), 1);
    }
    for (ServiceSnapshot.Real real : service.reals()) {
      String own = real.name();
      if (own != null) {
        String address = Addresses.text(real.place().address());
        reals.add(
            labels(service)
                .add("real", Addresses.endpoint(address, real.place().port()))
                .add("name", own),
            1);
      }
    }
  }

  private Labels labels(ServiceSnapshot service) {
    labels.back(0);
    return labels.add("service", service.name());
  }

  void write(PrometheusText out) throws IOException {
    var gauge = PrometheusText.Type.GAUGE;
    out.family("sluice_service_info", gauge, "Always 1; the service's name is a label.")
        .add(services, 0);
    out.family("sluice_real_info", gauge, "Always 1; the real server's name is a label.")
        .add(reals, 0);
  }
}
