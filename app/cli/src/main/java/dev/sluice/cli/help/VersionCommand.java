package dev.sluice.cli.help;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.command.BuildVersion;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice version}, which prints the version of this build as text or JSON. It
 * does not contact the daemon.
 */
final class VersionCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage().description("Prints the version of sluice.");
    OutputFormat.declare(spec);
  }

  @Override
  public int run(ParseResult line, Context context) {
    String version = BuildVersion.text();
    context
        .terminal()
        .out()
        .println(
            OutputFormat.of(line) == OutputFormat.JSON
                ? "{\"version\":\"" + version + "\"}"
                : "sluice " + version);
    return ExitCode.OK;
  }
}
