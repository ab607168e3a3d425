package dev.sluice.report.metrics;

import dev.sluice.report.history.FailoverTracker;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;

/**
 * Writes the Prometheus metrics about the failovers of each VRRP instance: whether it is flapping,
 * and the time of its last failover. The values come from stored events, so unlike counters they
 * survive a restart of the daemon.
 */
public final class FailoverMetrics {
  private FailoverMetrics() {}

  /** Writes the failover metrics of these instances. */
  public static void write(FailoverTracker failovers, List<String> instances, OutputStream to)
      throws IOException {
    var text = new BufferedUtf8Writer(to);
    var out = new PrometheusTextEncoder(text);
    var flapping =
        out.family(
            "sluice_vrrp_flapping",
            PrometheusTextEncoder.Type.GAUGE,
            "1 while the instance is flapping.");
    for (String instance : instances) {
      flapping.add(failovers.isFlapping(instance, System.nanoTime()) ? 1 : 0, "instance", instance);
    }
    var last =
        out.family(
            "sluice_vrrp_last_failover_timestamp_seconds",
            PrometheusTextEncoder.Type.GAUGE,
            "Time of the last failover to or from this director, in seconds since the epoch.");
    for (String instance : instances) {
      Instant at = failovers.lastFailoverTime(instance);
      if (at != null) {
        last.add(at.getEpochSecond(), "instance", instance);
      }
    }
    text.flush();
  }
}
