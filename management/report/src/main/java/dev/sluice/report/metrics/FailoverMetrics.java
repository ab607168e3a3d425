package dev.sluice.report.metrics;

import dev.sluice.report.history.Failovers;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;

/** The failovers of VRRP instances. Unlike counters, these values survive a restart. */
public final class FailoverMetrics {
  private FailoverMetrics() {}

  /** Writes them for these instances. */
  public static void write(Failovers failovers, List<String> instances, OutputStream to)
      throws IOException {
    var text = new TextWriter(to);
    var out = new PrometheusText(text);
    var flapping =
        out.family(
            "sluice_vrrp_flapping", PrometheusText.Type.GAUGE, "1 while the instance is flapping.");
    for (String instance : instances) {
      flapping.add(failovers.isFlapping(instance, System.nanoTime()) ? 1 : 0, "instance", instance);
    }
    var last =
        out.family(
            "sluice_vrrp_last_failover_timestamp_seconds",
            PrometheusText.Type.GAUGE,
            "Time of the last failover to or from this director, in seconds since the epoch.");
    for (String instance : instances) {
      Instant at = failovers.last(instance);
      if (at != null) {
        last.add(at.getEpochSecond(), "instance", instance);
      }
    }
    text.flush();
  }
}
