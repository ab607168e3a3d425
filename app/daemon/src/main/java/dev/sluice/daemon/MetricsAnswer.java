package dev.sluice.daemon;

import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.daemon.journal.EventMemory;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.director.DirectorView;
import dev.sluice.report.metrics.DrainMetrics;
import dev.sluice.report.metrics.ExporterMetrics;
import dev.sluice.report.metrics.FailoverMetrics;
import dev.sluice.report.metrics.HeapMetrics;
import dev.sluice.report.metrics.Metrics;
import dev.sluice.report.status.ServiceSnapshots;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/** Collects the metrics of a running {@link Engine}; for any thread but the core's. */
final class MetricsAnswer {
  private final Subsystems parts;
  private final CoreThread core;
  private final DirectorView view;
  private final ExporterMetrics exporterMetrics = new ExporterMetrics();

  MetricsAnswer(Subsystems parts) {
    this.parts = parts;
    this.core = parts.core;
    this.view = parts.director.view();
  }

  /**
   * Writes the daemon's metrics as the text of Prometheus.
   *
   * @param status without services
   * @param exporterNames also under those of other exporters
   */
  void write(StatusReport status, boolean exporterNames, OutputStream out) throws IOException {
    var services =
        core.ask(CoreThread.ANSWER_MILLIS, () -> new ServiceSnapshots(parts.services, core));
    Metrics.write(status, services.all(s -> s), parts.checks.durations(), parts.checks.load(), out);
    DrainMetrics.write(
        core.ask(CoreThread.ANSWER_MILLIS, () -> Optional.ofNullable(view.drainedSince()))
            .orElse(null),
        core.ask(CoreThread.ANSWER_MILLIS, view::drainedSites),
        out);
    FailoverMetrics.write(
        parts.events.failovers(EventMemory.BRIEF),
        status.vrrp().stream().map(VrrpReport::name).toList(),
        out);
    HeapMetrics.write(parts.heap.lastPause(), out);
    parts.connectionLog.writeMetrics(out);
    if (exporterNames) {
      // One after the other: neither needs memory while the other is written.
      exporterMetrics.write(
          core.ask(
              CoreThread.ANSWER_MILLIS,
              () ->
                  new ExporterMetrics.Vrrp(
                      parts.configuration.get(), parts.vrrp.snapshot(), parts.vrrp.longRuns())),
          parts.ipvs.table(null, false),
          out);
    }
  }
}
