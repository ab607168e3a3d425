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
    spec.usageMessage()
        .description("Prints the version of sluice, its commit and its Java runtime.");
    OutputFormat.declare(spec);
  }

  @Override
  public int run(ParseResult line, Context context) {
    String version = BuildVersion.text();
    var commit = BuildVersion.commit();
    var out = context.terminal().out();
    if (OutputFormat.of(line) == OutputFormat.JSON) {
      // None of these values can contain a character that JSON escapes.
      out.println(
          "{\"version\":\"%s\",\"commit\":%s,\"java\":\"%s\"}"
              .formatted(version, commit.map(c -> '"' + c + '"').orElse(null), Runtime.version()));
    } else {
      out.println("sluice " + version);
      out.println("commit " + commit.orElse("unknown"));
      out.println("Java   " + Runtime.version());
    }
    return ExitCode.OK;
  }
}
