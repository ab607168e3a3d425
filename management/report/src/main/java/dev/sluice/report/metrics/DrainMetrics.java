package dev.sluice.report.metrics;

import dev.sluice.api.override.ServerDrain;
import dev.sluice.report.status.ServiceSnapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes the Prometheus metrics about drains: which servers, director and sites an operator has
 * drained, and since when. Objects that are not drained have no series. {@link
 * PrometheusMetricsWriter} creates an instance for each scrape and collects the servers in it; the
 * static {@code write} covers the director and the sites.
 */
public final class DrainMetrics {
  private final List<Server> servers = new ArrayList<>();

  private record Server(String service, String real, ServerDrain drain) {}

  DrainMetrics() {}

  /** Adds a server if it is drained or in maintenance. */
  void add(ServiceSnapshot service, ServiceSnapshot.Real real) {
    if (real.drain() != null) {
      servers.add(new Server(service.name(), real.endpoint().toString(), real.drain()));
    }
  }

  void write(PrometheusTextEncoder out) throws IOException {
    var states =
        gauge(
            out,
            "real_drain_state",
            "1 for the state of a server that is drained or in maintenance.");
    for (Server s : servers) {
      states.add(
          1, "service", s.service(), "real", s.real(), "state", s.drain().state().wireName());
    }
    var since =
        gauge(
            out,
            "real_drained_since_seconds",
            "Time at which the drain or maintenance of the server began, in seconds since the epoch.");
    for (Server s : servers) {
      since.add(
          Instant.parse(s.drain().since()).getEpochSecond(),
          "service",
          s.service(),
          "real",
          s.real());
    }
  }

  /**
   * Writes the metrics about drains of the director and of sites.
   *
   * @param director the time at which this director was drained, or null if it is not drained
   */
  public static void write(@Nullable Instant director, Map<String, Instant> sites, OutputStream to)
      throws IOException {
    var text = new BufferedUtf8Writer(to);
    var out = new PrometheusTextEncoder(text);
    if (director != null) {
      gauge(
              out,
              "director_drained_since_seconds",
              "Time at which this director was drained, in seconds since the epoch.")
          .add(director.getEpochSecond());
    }
    var since =
        gauge(
            out,
            "site_drained_since_seconds",
            "Time at which the site was drained, in seconds since the epoch.");
    for (var site : sites.entrySet()) {
      since.add(site.getValue().getEpochSecond(), "site", site.getKey());
    }
    text.flush();
  }

  private static PrometheusTextEncoder.Family gauge(
      PrometheusTextEncoder out, String name, String help) {
    return out.family("sluice_" + name, PrometheusTextEncoder.Type.GAUGE, help);
  }
}
