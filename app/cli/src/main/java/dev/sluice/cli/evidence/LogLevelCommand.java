package dev.sluice.cli.evidence;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.LogLevelAnswer;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code sluice log-level}, which shows the log level or changes it for a while. */
public final class LogLevelCommand implements Subcommand {
  private static final String DEFAULT_DURATION = "15m";

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Changes the log level of the running daemon, without a restart. When the time is"
                + " over, the daemon returns to the level with which it was started. Without"
                + " LEVEL, the command shows the current level.");
    Declare.argument(spec, "LEVEL", "0..1", "error, warning, info or debug", LogLevelAnswer.LEVELS);
    Declare.value(
        spec,
        "--for",
        "DURATION",
        "how long the level applies, at most 1d (default: " + DEFAULT_DURATION + ")");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Write debug logs for the next hour", "sluice log-level debug --for 1h"),
        new Example("Return to the default level now", "sluice log-level info"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    OutputFormat output = OutputFormat.of(line);
    LogLevelAnswer answer =
        DaemonClient.request(context.runtime(), request(line), LogLevelAnswer.class);
    context
        .terminal()
        .out()
        .println(output == OutputFormat.JSON ? ApiJson.toJson(answer) : text(answer));
    return ExitCode.OK;
  }

  private static Request.LogLevel request(ParseResult line) {
    String given = line.matchedPositionalValue(0, (String) null);
    if (given == null) {
      if (line.hasMatchedOption("--for")) {
        throw CommandException.usage(
            "log-level: --for needs a level, as in 'sluice log-level debug --for 1h'");
      }
      return new Request.LogLevel(null, null);
    }
    String level = given.toLowerCase(Locale.ROOT);
    if (!LogLevelAnswer.LEVELS.contains(level)) {
      throw CommandException.usage(
          "log-level: '" + level + "' is not a level: expected error, warning, info or debug");
    }
    String duration = line.matchedOptionValue("--for", DEFAULT_DURATION);
    long seconds = DurationParser.seconds("log-level: --for", duration);
    if (seconds > LogLevelAnswer.MAX_SECONDS) {
      throw CommandException.usage(
          "log-level: --for: '"
              + duration
              + "' is longer than 1d; for a lasting level, start the daemon with --log-level");
    }
    return new Request.LogLevel(level, seconds);
  }

  private static String text(LogLevelAnswer answer) {
    long left = answer.secondsLeft();
    String time = left < 120 ? left + " s" : Math.ceilDiv(left, 60) + " min";
    return "the log level is "
        + answer.level()
        + (left == 0 ? "" : ", and returns to " + answer.startLevel() + " in " + time);
  }
}
