package dev.sluice.hooks.script;

import dev.sluice.config.EchoedSecrets;
import dev.sluice.config.PlainText;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.linux.process.ScriptDefect;
import dev.sluice.linux.process.ScriptEnvironment;
import dev.sluice.linux.process.Subprocess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands with a time limit: SIGTERM to the process group when it is over, SIGKILL two
 * seconds later (keepalived's manner). Never blocks; the answer is a future.
 */
public final class ScriptRunner {
  private static final Duration GRACE = Duration.ofSeconds(2);

  private final ScheduledExecutorService timers;
  private volatile Defaults defaults = new Defaults(null, false);

  private record Defaults(@Nullable ScriptUser user, boolean supplementaryGroups) {}

  /** How a command ended. */
  public sealed interface Outcome {
    /** The outcome in words, for a log line. */
    String evidence();

    /** Whether it exited with status 0. */
    default boolean success() {
      return this instanceof Exited e && e.status() == 0;
    }

    /** Whether there was a process of the command itself. */
    default boolean ran() {
      return true;
    }

    /** The end of its output; may be empty. */
    default String output() {
      return "";
    }

    /** It exited. */
    record Exited(int status, String output) implements Outcome {
      /**
       * These statuses may come from the script itself; those of the launcher come with a
       * complaint.
       */
      @Override
      public boolean ran() {
        return !((status == 126 || status == 127) && output.startsWith("setpriv:"));
      }

      @Override
      public String evidence() {
        return "exit status " + status + lastLine(output);
      }
    }

    /** A signal that was not ours ended it. */
    record Signalled(int signal, String output) implements Outcome {
      @Override
      public String evidence() {
        return "killed by signal " + signal + lastLine(output);
      }
    }

    /** The time limit ended it. */
    record TimedOut(Duration limit, String output) implements Outcome {
      @Override
      public String evidence() {
        return "no exit within " + limit.toMillis() / 1000.0 + " s" + lastLine(output);
      }
    }

    /** The file exists, and cannot run as it is written. */
    record Defective(ScriptDefect defect) implements Outcome {
      @Override
      public boolean ran() {
        return false;
      }

      @Override
      public String evidence() {
        return defect.cause();
      }
    }

    /** It could not be started. */
    record NotStarted(String reason) implements Outcome {
      @Override
      public boolean ran() {
        return false;
      }

      @Override
      public String evidence() {
        return reason;
      }
    }

    private static String lastLine(String output) {
      String last = output.strip();
      int newline = last.lastIndexOf('\n');
      last = newline < 0 ? last : last.substring(newline + 1);
      return last.isEmpty() ? "" : ": " + last;
    }
  }

  /**
   * A running command.
   *
   * @param outcome its end; at the time limit this comes first, and the process may end a moment
   *     later
   * @param gone completes when the process has ended
   */
  public record Run(
      Subprocess process, CompletableFuture<Outcome> outcome, CompletableFuture<?> gone) {}

  /** Creates a runner that uses this executor for time limits. */
  public ScriptRunner(ScheduledExecutorService timers) {
    this.timers = timers;
  }

  /**
   * Sets the user and the groups of scripts without a user of their own.
   *
   * @param user null: the user we run as
   * @param supplementaryGroups whether scripts get all groups of their user
   */
  public void defaults(@Nullable ScriptUser user, boolean supplementaryGroups) {
    defaults = new Defaults(user, supplementaryGroups);
  }

  /**
   * Runs a command.
   *
   * @param more arguments after the configured ones
   * @param limit zero: none
   */
  public CompletableFuture<Outcome> run(Script script, List<String> more, Duration limit) {
    return start(script, more, limit).outcome();
  }

  /** Runs a command like {@link #run}, for callers that need to know when the process has ended. */
  public Run start(Script script, List<String> more, Duration limit) {
    return start(script, more, limit, false);
  }

  /**
   * Runs a command whose output does not matter, such as a notify script: it survives the daemon,
   * and its output is dropped, as with keepalived.
   */
  public Run startIndependent(Script script, List<String> more, Duration limit) {
    return start(script, more, limit, true);
  }

  private Run start(Script script, List<String> more, Duration limit, boolean independent) {
    Defaults by = defaults;
    ScriptUser user = script.user() != null ? script.user() : by.user();
    Subprocess process =
        Subprocess.start(
            new Subprocess.Spec(
                command(script, more),
                user == null ? null : user.user(),
                user == null ? null : user.group(),
                ScriptEnvironment.inherited(),
                by.supplementaryGroups() || (user != null && user.supplementaryGroups()),
                independent));
    var outcome = new CompletableFuture<Outcome>();
    ScheduledFuture<?> deadline =
        limit.isZero()
            ? null
            : timers.schedule(
                () -> expire(script, process, limit, outcome),
                limit.toNanos(),
                TimeUnit.NANOSECONDS);
    var gone =
        process
            .exit()
            .handle((exit, failure) -> {
              if (deadline != null) {
                deadline.cancel(false);
              }
              return outcome.complete(
                  process
                      .defect()
                      .<Outcome>map(Outcome.Defective::new)
                      .orElseGet(() -> outcome(exit, failure, said(script, process))));
            });
    return new Run(process, outcome, gone);
  }

  /** {@code </path} runs nothing: it tests, as the script's user, that the file can be opened. */
  private static List<String> command(Script script, List<String> more) {
    String program = script.command().getFirst();
    if (program.startsWith("<")) {
      return List.of("dd", "if=" + program.substring(1), "of=/dev/null", "count=0", "status=none");
    }
    var command = new ArrayList<>(script.command());
    command.addAll(more);
    return command;
  }

  private static Outcome outcome(
      Subprocess.@Nullable Exit exit, @Nullable Throwable failure, String output) {
    return switch (exit) {
      case null ->
          new Outcome.NotStarted(
              String.valueOf(failure == null ? "its exit status was lost" : failure.getMessage()));
      case Subprocess.Exit.Exited(int status) -> new Outcome.Exited(status, output);
      case Subprocess.Exit.Signalled(int signal) -> new Outcome.Signalled(signal, output);
    };
  }

  private static String said(Script script, Subprocess process) {
    return PlainText.lines(EchoedSecrets.hide(script, process.output()));
  }

  private void expire(
      Script script, Subprocess process, Duration limit, CompletableFuture<Outcome> result) {
    if (result.complete(new Outcome.TimedOut(limit, said(script, process)))) {
      process.terminate();
      // Even if it has ended by then: others of its group may still run.
      var _ = timers.schedule(process::kill, GRACE.toNanos(), TimeUnit.NANOSECONDS);
    }
  }
}
