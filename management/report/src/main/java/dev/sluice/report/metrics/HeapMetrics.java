package dev.sluice.report.metrics;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;

/**
 * Writes the Prometheus gauges about the JVM's heap: its use, its limit and the last full garbage
 * collection. They matter because the daemon exits when its heap is full.
 */
public final class HeapMetrics {
  private HeapMetrics() {}

  /** Writes the gauges of this JVM. */
  public static void write(Duration lastPause, OutputStream to) throws IOException {
    var text = new BufferedUtf8Writer(to);
    var out = new PrometheusTextEncoder(text);
    Runtime jvm = Runtime.getRuntime();
    gauge(out, "used_bytes", "Heap in use, including garbage.")
        .add(jvm.totalMemory() - jvm.freeMemory());
    gauge(out, "limit_bytes", "Limit of the heap; the daemon exits if it needs more.")
        .add(jvm.maxMemory());
    gauge(out, "last_pause_seconds", "Duration of the last scheduled full garbage collection.")
        .add(lastPause.toNanos() / 1e9);
    text.flush();
  }

  private static PrometheusTextEncoder.Family gauge(
      PrometheusTextEncoder out, String name, String help) {
    return out.family("sluice_heap_" + name, PrometheusTextEncoder.Type.GAUGE, help);
  }
}
