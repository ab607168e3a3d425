package dev.sluice.cli.change;

import dev.sluice.api.ExitCode;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.command.WaitProgress;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** {@code --wait} of {@code drain} and {@code undrain}: asks the daemon until it is over. */
final class ServerWaitCall {
  private static final long SECOND = 1_000_000_000L;

  private ServerWaitCall() {}

  /**
   * Waits, and says on standard error what for.
   *
   * @param nanos null: for ever
   * @return the exit status; empty: the daemon is older, and cannot wait
   */
  static OptionalInt await(
      ServerWait.Until until, ServiceChangeCall call, Verb.Context context, @Nullable Long nanos) {
    return await(
        new ServerWait(until, call.service(), call.real(), 1), context, nanos, answer -> answer);
  }

  /** The same for the servers that {@code wait} names, with a correction of each answer. */
  static OptionalInt await(
      ServerWait wait,
      Verb.Context context,
      @Nullable Long nanos,
      UnaryOperator<ServerWaitAnswer> correction) {
    var request = new Request.Wait(wait);
    long begun = System.nanoTime();
    var progress = new WaitProgress(context.terminal().err()::println);
    while (true) {
      ServerWaitAnswer ofDaemon = ask(context, request).orElse(null);
      if (ofDaemon == null) {
        return OptionalInt.empty();
      }
      ServerWaitAnswer answer = correction.apply(ofDaemon);
      boolean late = nanos != null && System.nanoTime() - begun >= nanos - SECOND / 2;
      if (answer.done() || answer.futile() || late) {
        answer.notes().forEach(context.terminal()::complain);
        return OptionalInt.of(end(wait.until(), answer, context));
      }
      progress.show(answer.waitingFor());
      if (ofDaemon.done()) {
        LockSupport.parkNanos(SECOND); // the daemon would answer at once
      }
    }
  }

  private static int end(ServerWait.Until until, ServerWaitAnswer answer, Verb.Context context) {
    if (answer.done()) {
      context
          .terminal()
          .err()
          .println(
              until == ServerWait.Until.UP
                  ? "it is up and gets clients"
                  : answer.idle() > 0 ? "only idle connections are left" : "no connection is left");
      return ExitCode.OK;
    }
    for (String reason : answer.waitingFor()) {
      context
          .terminal()
          .complain(
              answer.futile()
                  ? reason
                  : reason.endsWith(ServerWaitAnswer.LEFT)
                      ? reason + " at the deadline"
                      : "at the deadline: " + reason);
    }
    return ExitCode.NO;
  }

  private static Optional<ServerWaitAnswer> ask(Verb.Context context, Request request) {
    return DaemonQuestion.ask(
        context.runtime(),
        daemon -> {
          try {
            return Optional.of(daemon.ask(request, ServerWaitAnswer.class));
          } catch (RefusedException e) {
            if (!e.unknown()) {
              throw e;
            }
            return Optional.empty();
          }
        });
  }
}
