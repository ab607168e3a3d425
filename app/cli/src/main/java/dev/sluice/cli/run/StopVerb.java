package dev.sluice.cli.run;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.control.ControlClient.Connection;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.maintenance.StopAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import dev.sluice.daemon.process.DaemonSignal;
import dev.sluice.linux.process.Processes;
import java.time.Duration;
import java.util.NoSuchElementException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice stop}. */
public final class StopVerb implements Verb {
  /** Beyond what removing everything, the last notify scripts and a shutdown script may take. */
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** For the kernel, between closing the process's files and its end. */
  private static final int GLANCES = 200;

  private static final long GLANCE_MILLIS = 10;

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Stops the running daemon, as SIGTERM does, and waits until the process has"
                + " exited. The daemon releases its VIPs and removes its services. With"
                + " connection sync, it first moves its clients to another director, which takes"
                + " at most 3 s.");
    Output.declare(spec);
  }

  @Override
  public int run(ParseResult line, Context context) {
    Output output = Output.of(line);
    long pid = DaemonQuestion.ask(context.runtime(), StopVerb::stop);
    awaitGone(pid);
    context
        .terminal()
        .out()
        .println(
            output == Output.JSON
                ? Api.toJson(new StopAnswer(pid))
                : "the daemon has stopped (process " + pid + ")");
    return ExitCode.OK;
  }

  private static long stop(Connection daemon) throws NoDaemonException, RefusedException {
    String answer = DaemonQuestion.order(daemon, new Request.Stop(), DaemonSignal.TERM);
    long pid = Api.from(StopAnswer.class, answer).pid();
    if (!daemon.awaitEnd(PATIENCE)) {
      throw CommandException.failed(
          "process "
              + pid
              + " is still running "
              + PATIENCE.toSeconds()
              + " s after it was asked to stop: its log says what it is waiting for");
    }
    return pid;
  }

  /** Until a new one may have its number: a script may look for it next. */
  private static void awaitGone(long pid) {
    for (int i = 0; i < GLANCES; i++) {
      if (Processes.of((int) pid).filter(p -> !p.zombie()).isEmpty()) {
        return;
      }
      try {
        ProcessHandle.of(pid).orElseThrow().onExit().get(GLANCE_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        // Not yet, or nobody has asked for its status, which is no process any more.
      } catch (ExecutionException | NoSuchElementException e) {
        return;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }
}
