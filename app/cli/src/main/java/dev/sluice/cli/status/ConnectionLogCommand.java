package dev.sluice.cli.status;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.LogLines;
import dev.sluice.api.trace.LogLines.Line;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice connection-log}, which prints the new connections of all services that
 * have a {@code connection_log}.
 *
 * <p>The command long-polls the daemon's control socket on the calling thread until standard output
 * is closed. If the daemon goes away, the command retries once a second, and so continues after a
 * restart.
 */
public final class ConnectionLogCommand implements Subcommand {
  private static final int LONG_POLL_SECONDS = 20;

  /** The delay between two attempts to reach a daemon that has gone away. */
  private static final long RETRY_DELAY_NANOS = Duration.ofSeconds(1).toNanos();

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Prints new connections as they arrive, for all services that have a"
                + " connection_log. With --json, the lines are the same as in the log file.");
    OutputFormat.declare(spec);
  }

  @Override
  public int run(ParseResult line, Context context) {
    OutputFormat output = OutputFormat.of(line);
    PrintStream out = context.terminal().out();
    LogLines response = fetch(context, null, 0);
    context.terminal().err().println("sluice: waiting for new connections");
    while (!out.checkError()) {
      response = await(context, response.last());
      if (response.skipped() > 0) {
        context
            .terminal()
            .err()
            .println(
                "sluice: " + response.skipped() + " lines came too fast to show; see the file");
      }
      var text = new StringBuilder();
      response.lines().forEach(one -> text.append(text(one, output)).append('\n'));
      out.print(text);
    }
    return ExitCode.OK;
  }

  private static LogLines fetch(Context context, @Nullable Long since, int seconds) {
    var request = new Request.FollowLog(since, seconds);
    return DaemonClient.request(context.runtime(), request, LogLines.class);
  }

  /** Waits for the lines after {@code since}, and retries until a daemon responds. */
  private static LogLines await(Context context, long since) {
    for (boolean errorPrinted = false; ; errorPrinted = true) {
      try {
        return fetch(context, since, LONG_POLL_SECONDS);
      } catch (CommandException e) {
        if (!errorPrinted) {
          context.terminal().err().println("sluice: " + e.getMessage() + "; trying again");
        }
        LockSupport.parkNanos(RETRY_DELAY_NANOS);
      }
    }
  }

  private static String text(Line line, OutputFormat output) {
    if (output == OutputFormat.JSON) {
      return ApiJson.toJson(line);
    }
    return String.join("  ", line.time(), line.protocol(), line.client())
        + (line.vip() == null ? "" : " -> " + line.vip())
        + " -> "
        + line.server()
        + (line.local() == null ? "" : "  as " + line.local())
        + (line.redispatchedFrom() == null ? "" : "  redispatched from " + line.redispatchedFrom());
  }
}
