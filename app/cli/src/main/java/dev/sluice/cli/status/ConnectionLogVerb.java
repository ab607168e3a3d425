package dev.sluice.cli.status;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.LogLines;
import dev.sluice.api.trace.LogLines.Line;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice connection-log}: the lines of all connection logs, also across a restart. */
public final class ConnectionLogVerb implements Verb {
  private static final int WAIT_SECONDS = 20;

  /** Between two attempts to reach a daemon that went away. */
  private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Prints new connections as they arrive, for all services that have a"
                + " connection_log. With --json, the lines are the same as in the log file.");
    Output.declare(spec);
  }

  @Override
  public int run(ParseResult line, Context context) {
    Output output = Output.of(line);
    PrintStream out = context.terminal().out();
    LogLines answer = ask(context, null, 0);
    context.terminal().err().println("sluice: waiting for new connections");
    while (!out.checkError()) {
      answer = await(context, answer.last());
      if (answer.skipped() > 0) {
        context
            .terminal()
            .err()
            .println("sluice: " + answer.skipped() + " lines came too fast to show; see the file");
      }
      var text = new StringBuilder();
      answer.lines().forEach(one -> text.append(text(one, output)).append('\n'));
      out.print(text);
    }
    return ExitCode.OK;
  }

  private static LogLines ask(Context context, @Nullable Long since, int seconds) {
    var question = new Request.FollowLog(since, seconds);
    return DaemonQuestion.ask(context.runtime(), question, LogLines.class);
  }

  /** The next lines, of the next daemon if need be. */
  private static LogLines await(Context context, long since) {
    for (boolean told = false; ; told = true) {
      try {
        return ask(context, since, WAIT_SECONDS);
      } catch (CommandException e) {
        if (!told) {
          context.terminal().err().println("sluice: " + e.getMessage() + "; trying again");
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  private static String text(Line line, Output output) {
    if (output == Output.JSON) {
      return Api.toJson(line);
    }
    return String.join("  ", line.time(), line.protocol(), line.client())
        + (line.vip() == null ? "" : " -> " + line.vip())
        + " -> "
        + line.server()
        + (line.local() == null ? "" : "  as " + line.local())
        + (line.redispatchedFrom() == null ? "" : "  redispatched from " + line.redispatchedFrom());
  }
}
