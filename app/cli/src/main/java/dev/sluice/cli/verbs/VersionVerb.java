package dev.sluice.cli.verbs;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.command.BuildVersion;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice version}. */
final class VersionVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage().description("Prints the version of sluice.");
    Output.declare(spec);
  }

  @Override
  public int run(ParseResult line, Context context) {
    String version = BuildVersion.text();
    context
        .terminal()
        .out()
        .println(
            Output.of(line) == Output.JSON
                ? "{\"version\":\"" + version + "\"}"
                : "sluice " + version);
    return ExitCode.OK;
  }
}
