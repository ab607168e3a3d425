package dev.sluice.cli.status;

import dev.sluice.api.ExitCode;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Verb;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice metrics}. */
public final class MetricsVerb implements Verb {
  private static final String EXPORTER_NAMES = "--exporter-names";

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description("Prints the running daemon's metrics in the Prometheus text format.");
    spec.addOption(
        OptionSpec.builder(EXPORTER_NAMES)
            .description(
                "also use the metric names of keepalived-exporter, keepalived_exporter and"
                    + " node_exporter's IPVS collector, for existing dashboards")
            .build());
  }

  @Override
  public int run(ParseResult line, Context context) {
    return DaemonQuestion.ask(
        context.runtime(),
        daemon -> {
          boolean exporterNames = line.hasMatchedOption(EXPORTER_NAMES);
          daemon.copyText(Request.Metrics.of(exporterNames), context.terminal().out());
          return ExitCode.OK;
        });
  }
}
