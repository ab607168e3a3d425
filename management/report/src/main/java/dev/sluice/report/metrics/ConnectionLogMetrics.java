package dev.sluice.report.metrics;

import java.io.IOException;
import java.io.OutputStream;

/**
 * The Prometheus counters of the connection logs: how many lines were written and lost since the
 * daemon started.
 *
 * @param overflow the lines that were lost because they came faster than they could be written
 * @param unwritten the lines that were lost because writing to the file failed
 */
public record ConnectionLogMetrics(long written, long overflow, long unwritten) {
  /** Writes the counters in the Prometheus text format. */
  public void write(OutputStream to) throws IOException {
    var text = new BufferedUtf8Writer(to);
    var out = new PrometheusTextEncoder(text);
    counter(out, "lines_total", "Lines written to connection logs.").add(written);
    counter(out, "lost_lines_total", "Lines of connection logs that were lost.")
        .add(overflow, "reason", "overflow")
        .add(unwritten, "reason", "file");
    text.flush();
  }

  private static PrometheusTextEncoder.Family counter(
      PrometheusTextEncoder out, String name, String help) {
    return out.family("sluice_connection_log_" + name, PrometheusTextEncoder.Type.COUNTER, help);
  }
}
