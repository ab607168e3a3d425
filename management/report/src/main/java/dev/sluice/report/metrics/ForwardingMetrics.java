package dev.sluice.report.metrics;

import dev.sluice.api.status.Serving;
import dev.sluice.report.status.ServiceSnapshot;
import java.io.IOException;
import java.lang.foreign.Arena;

/**
 * Which services this director cannot forward though their checks pass, and whose clients it gets.
 */
final class ForwardingMetrics {
  private final SampleTable notForwarded;
  private final SampleTable standby;

  ForwardingMetrics(Arena arena) {
    notForwarded = new SampleTable(arena, 1);
    standby = new SampleTable(arena, 1);
  }

  void add(ServiceSnapshot service) {
    boolean getsClients = service.serving().isHere() || service.serving() == Serving.LOCAL;
    if (service.unforwarded() != null) {
      notForwarded.add(
          Labels.of("service", service.name(), "clients", getsClients ? "here" : "elsewhere"), 1);
    }
    if (!getsClients) {
      standby.add(Labels.of("service", service.name()), 1);
    }
  }

  void write(PrometheusText out) throws IOException {
    out.family(
            "sluice_service_not_forwarded",
            PrometheusText.Type.GAUGE,
            "1 while this director cannot forward the service; the label says where its"
                + " clients go.")
        .add(notForwarded, 0);
    out.family(
            "sluice_service_standby",
            PrometheusText.Type.GAUGE,
            "1 while the clients of the service do not come to this director.")
        .add(standby, 0);
  }
}
