package dev.sluice.report.metrics;

import dev.sluice.director.plan.Serving;
import dev.sluice.report.status.ServiceSnapshot;
import java.io.IOException;
import java.util.List;

/**
 * Which services this director cannot forward though their checks pass, and whose clients it gets.
 */
final class ForwardingMetrics {
  private ForwardingMetrics() {}

  static void write(List<ServiceSnapshot> services, PrometheusText out) throws IOException {
    var family =
        out.family(
            "sluice_service_not_forwarded",
            PrometheusText.Type.GAUGE,
            "1 while this director cannot forward the service; the label says where its"
                + " clients go.");
    for (ServiceSnapshot s : services) {
      if (s.unforwarded() != null) {

        family.add(1, "service", s.name(), "clients", getsClients(s) ? "here" : "elsewhere");
      }
    }
    var standby =
        out.family(
            "sluice_service_standby",
            PrometheusText.Type.GAUGE,
            "1 while the clients of the service do not come to this director.");
    for (ServiceSnapshot s : services) {
      if (!getsClients(s)) {
        standby.add(1, "service", s.name());
      }
    }
  }

  private static boolean getsClients(ServiceSnapshot s) {
    return s.serving().isHere() || s.serving() == Serving.LOCAL;
  }
}
