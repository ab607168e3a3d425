package dev.sluice.cli.run;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.control.ControlClient.Connection;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.maintenance.StopAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.linux.process.ProcfsProcesses;
import java.time.Duration;
import java.util.NoSuchElementException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice stop}, which asks the daemon to shut down, as SIGTERM does, and waits
 * until its process has exited.
 */
public final class StopCommand implements Subcommand {
  /**
   * How long to wait for the daemon to stop. This is longer than the daemon may need to remove
   * everything, and to run its last notify scripts and a shutdown script.
   */
  private static final Duration STOP_TIMEOUT = Duration.ofMinutes(2);

  /**
   * The maximum number of polls for the process to disappear after it has closed the control
   * socket.
   */
  private static final int MAX_EXIT_POLLS = 200;

  private static final long POLL_INTERVAL_MILLIS = 10;

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Stops the running daemon, as SIGTERM does, and waits until the process has"
                + " exited. The daemon releases its VIPs and removes its services. With"
                + " connection sync, it first moves its clients to another director, which takes"
                + " at most 3 s.");
    OutputFormat.declare(spec);
  }

  @Override
  public int run(ParseResult line, Context context) {
    OutputFormat output = OutputFormat.of(line);
    long pid = DaemonClient.request(context.runtime(), StopCommand::stop);
    awaitGone(pid);
    context
        .terminal()
        .out()
        .println(
            output == OutputFormat.JSON
                ? ApiJson.toJson(new StopAnswer(pid))
                : "the daemon has stopped (process " + pid + ")");
    return ExitCode.OK;
  }

  private static long stop(Connection daemon) throws NoDaemonException, RefusedException {
    String answer = daemon.send(new Request.Stop());
    long pid = ApiJson.from(StopAnswer.class, answer).pid();
    if (!daemon.awaitEnd(STOP_TIMEOUT)) {
      throw CommandException.failed(
          "process "
              + pid
              + " is still running "
              + STOP_TIMEOUT.toSeconds()
              + " s after it was asked to stop: its log says what it is waiting for");
    }
    return pid;
  }

  /**
   * Waits briefly until the process is gone or a zombie, because a script may check for its pid
   * next.
   */
  private static void awaitGone(long pid) {
    for (int i = 0; i < MAX_EXIT_POLLS; i++) {
      if (ProcfsProcesses.of((int) pid).filter(p -> !p.zombie()).isEmpty()) {
        return;
      }
      try {
        ProcessHandle.of(pid)
            .orElseThrow()
            .onExit()
            .get(POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        // The process still runs, or is a zombie, which the next iteration detects.
      } catch (ExecutionException | NoSuchElementException e) {
        return;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }
}
