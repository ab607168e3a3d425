package dev.sluice.cli.status;

import dev.sluice.api.ExitCode;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.Subcommand;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice metrics}. The daemon renders its metrics in the Prometheus text format,
 * and this command copies the text from the control socket to standard output.
 */
public final class MetricsCommand implements Subcommand {
  private static final String EXPORTER_NAMES = "--exporter-names";

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description("Prints the running daemon's metrics in the Prometheus text format.");
    Declare.flag(
        spec,
        EXPORTER_NAMES,
        "also use the metric names of keepalived-exporter, keepalived_exporter and"
            + " node_exporter's IPVS collector, for existing dashboards");
  }

  @Override
  public int run(ParseResult line, Context context) {
    return DaemonClient.request(
        context.runtime(),
        daemon -> {
          boolean exporterNames = line.hasMatchedOption(EXPORTER_NAMES);
          daemon.copyText(Request.Metrics.of(exporterNames), context.terminal().out());
          return ExitCode.OK;
        });
  }
}
