package dev.sluice.daemon;

import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.daemon.journal.EventHistory;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.director.DirectorView;
import dev.sluice.report.metrics.DrainMetrics;
import dev.sluice.report.metrics.ExporterCompatibleMetrics;
import dev.sluice.report.metrics.FailoverMetrics;
import dev.sluice.report.metrics.HeapMetrics;
import dev.sluice.report.metrics.PrometheusMetricsWriter;
import dev.sluice.report.status.ServiceSnapshotPager;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/**
 * Collects the metrics of the running daemon from its {@link Subsystems}, and writes them in the
 * Prometheus text format. {@link SubsystemRequestHandler} calls it for each scrape. It waits for
 * the core thread, so it may run on any thread except that one.
 */
final class DaemonMetricsWriter {
  private final Subsystems subsystems;
  private final CoreThread core;
  private final DirectorView view;
  private final ExporterCompatibleMetrics exporterMetrics = new ExporterCompatibleMetrics();

  DaemonMetricsWriter(Subsystems subsystems) {
    this.subsystems = subsystems;
    this.core = subsystems.core;
    this.view = subsystems.director.view();
  }

  /**
   * Writes the daemon's metrics.
   *
   * @param status the status report, without its list of services
   * @param exporterNames whether to also write the metrics under the names that the common
   *     Prometheus exporters for keepalived and IPVS use
   */
  void write(StatusReport status, boolean exporterNames, OutputStream out) throws IOException {
    var services =
        core.callAndWait(
            CoreThread.QUERY_TIMEOUT_MILLIS,
            () -> new ServiceSnapshotPager(subsystems.serviceFacts, core));
    PrometheusMetricsWriter.write(
        status, services.all(s -> s), subsystems.checks.durations(), subsystems.checks.load(), out);
    DrainMetrics.write(
        core.callAndWait(
                CoreThread.QUERY_TIMEOUT_MILLIS, () -> Optional.ofNullable(view.drainedSince()))
            .orElse(null),
        core.callAndWait(CoreThread.QUERY_TIMEOUT_MILLIS, view::drainedSites),
        out);
    FailoverMetrics.write(
        subsystems.events.failovers(EventHistory.SHORT_LOAD_TIMEOUT),
        status.vrrp().stream().map(VrrpReport::name).toList(),
        out);
    HeapMetrics.write(subsystems.heap.lastPause(), out);
    subsystems.connectionLog.writeMetrics(out);
    if (exporterNames) {
      // The two sets of metrics are built one after the other, so that they are never in memory at
      // the same time.
      exporterMetrics.write(
          core.callAndWait(
              CoreThread.QUERY_TIMEOUT_MILLIS,
              () ->
                  new ExporterCompatibleMetrics.Vrrp(
                      subsystems.configuration.get(),
                      subsystems.vrrp.snapshot(),
                      subsystems.vrrp.longRuns())),
          subsystems.ipvs.table(null, false),
          out);
    }
  }
}
