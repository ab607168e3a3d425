package dev.sluice.cli.status;

import dev.sluice.api.status.KubernetesReport;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.linux.Wording;
import java.time.Instant;

/**
 * Formats the section <i>Kubernetes</i> of {@code sluice status}: the connection to the API server,
 * the number of Services, and the usage of each address pool.
 */
final class KubernetesStatusFormatter {
  private KubernetesStatusFormatter() {}

  static String status(KubernetesReport report, Instant now) {
    var text = new StringBuilder("  ");
    text.append(report.server().isEmpty() ? "" : report.server() + "  ")
        .append(report.connected() ? "connected for " : "not connected for ")
        .append(HumanUnits.since(report.since(), now))
        .append("; ")
        .append(Wording.count(report.services(), "Service"))
        .append(report.pending() == 0 ? "" : ", " + report.pending() + " pending")
        .append(report.allocates() ? "; this director allocates addresses\n" : "\n");
    for (KubernetesReport.Pool pool : report.pools()) {
      text.append(
          "  pool %s: %d of %d addresses used\n".formatted(pool.name(), pool.used(), pool.size()));
    }
    return text.toString();
  }
}
