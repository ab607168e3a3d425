package dev.sluice.report.metrics;

import java.io.IOException;
import java.io.OutputStream;

/**
 * The lines of all connection logs since the daemon's start.
 *
 * @param overflow lost because they came faster than they were written
 * @param unwritten lost because their file did not take them
 */
public record ConnectionLogMetrics(long written, long overflow, long unwritten) {
  /** Writes them as the text of Prometheus. */
  public void write(OutputStream to) throws IOException {
    var text = new TextWriter(to);
    var out = new PrometheusText(text);
    counter(out, "lines_total", "Lines written to connection logs.").add(written);
    counter(out, "lost_lines_total", "Lines of connection logs that were lost.")
        .add(overflow, "reason", "overflow")
        .add(unwritten, "reason", "file");
    text.flush();
  }

  private static PrometheusText.Family counter(PrometheusText out, String name, String help) {
    return out.family("sluice_connection_log_" + name, PrometheusText.Type.COUNTER, help);
  }
}
