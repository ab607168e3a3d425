package dev.sluice.cli.command;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.control.ControlClient.Connection;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code --watch} for subcommands such as {@code status}: polls the daemon and shows its
 * output again, until Ctrl-C.
 *
 * <p>On a terminal, every poll redraws the window. Otherwise the output is printed only when it has
 * changed, ignoring timers and counters that advance by themselves. If the daemon stops, the loop
 * keeps polling until the next daemon responds. The loop runs on the main thread.
 */
public final class WatchLoop {
  private static final String OPTION = "--watch";
  private static final String DEFAULT_INTERVAL = "1s";
  private static final long MIN_INTERVAL_NANOS = 100_000_000L;

  /**
   * Matches what changes by itself in text output: durations, the spaces that align them, and the
   * attempt counts of health checks.
   */
  private static final Pattern VOLATILE_TEXT =
      Pattern.compile(
          "\\d+(\\.\\d+)?( m?s|[smhd](\\d+[smh])?)\\b|\\d+ of \\d+ tr(y|ies)|\\d+ \\w+ in a row| +");

  /**
   * Matches what changes by itself in JSON output: timers, advert counters, and counters of packets
   * that were not for the data plane.
   */
  private static final Pattern VOLATILE_JSON =
      Pattern.compile(
          "\"(timer_ms|preempt_delay_ms|behind_ms|at|duration_ms|downtime_seconds|runs|in_arow"
              + "|advert_sent|advert_received|timers|late_\\w+"
              + "|no_service|other_host|other_protocol|icmp|not_ip)\":[^,}\\]]*"
              + "|\\d+(\\.\\d+)? m?s\\b");

  /** Produces the output that is watched. */
  public interface Renderer {
    /** Queries the daemon and prints the result as whole lines. */
    void draw(Connection daemon, PrintStream out) throws NoDaemonException, RefusedException;
  }

  private final Terminal terminal;
  private final boolean json;

  /** The output of the last successful poll, or null before the first. */
  private @Nullable String lastOutput;

  private LocalTime lastOutputTime = LocalTime.MIN;

  /** The reason why the latest poll failed, or an empty string if it succeeded. */
  private String lastError = "";

  private WatchLoop(Terminal terminal, boolean json) {
    this.terminal = terminal;
    this.json = json;
  }

  public static void declare(CommandSpec spec) {
    spec.addOption(
        OptionSpec.builder(OPTION)
            .type(String.class)
            .arity("0..1")
            .paramLabel("TIME")
            .description("print again on every change, at most once a second or once per TIME")
            .preprocessor((words, _, _, how) -> {
              // TIME counts only as --watch=TIME: in 'get --watch services' the next token is not
              // its value.
              if (" ".equals(how.get("separator"))) {
                words.push(DEFAULT_INTERVAL);
              }
              return false;
            })
            .build());
  }

  /** Prints the output once, or repeatedly if {@code --watch} was given. */
  public static int show(ParseResult line, Subcommand.Context context, Renderer renderer) {
    if (!line.hasMatchedOption(OPTION)) {
      return printOnce(context, renderer);
    }
    String interval = line.matchedOptionValue(OPTION, DEFAULT_INTERVAL);
    long nanos = DurationParser.nanos(OPTION, interval);
    if (nanos < MIN_INTERVAL_NANOS) {
      throw CommandException.usage(OPTION + ": '" + interval + "' is too short: 100ms or more");
    }
    return new WatchLoop(context.terminal(), OutputFormat.of(line) == OutputFormat.JSON)
        .run(context, renderer, nanos);
  }

  /** Prints the output once. */
  public static int printOnce(Subcommand.Context context, Renderer renderer) {
    return DaemonClient.request(
        context.runtime(),
        daemon -> {
          renderer.draw(daemon, context.terminal().out());
          return ExitCode.OK;
        });
  }

  private int run(Subcommand.Context context, Renderer renderer, long interval) {
    boolean screen = WatchScreen.isSupported(terminal);
    if (ProcessCommandLine.isSluiceProcess()) {
      Runtime.getRuntime()
          .addShutdownHook(
              new Thread(() -> {
                if (screen) {
                  System.out.println();
                }
                Runtime.getRuntime().halt(ExitCode.OK);
              }));
    }
    if (screen) {
      WatchScreen.begin(terminal.out());
    }
    while (!terminal.out().checkError() && !terminal.raw().checkError()) {
      poll(context, renderer, screen);
      LockSupport.parkNanos(interval);
    }
    return ExitCode.OK; // the reader has closed the output
  }

  private void poll(Subcommand.Context context, Renderer renderer, boolean screen) {
    String before = lastOutput;
    String previousError = lastError;
    try {
      lastOutput = render(context, renderer);
      lastOutputTime = LocalTime.now(ZoneId.systemDefault()).truncatedTo(ChronoUnit.SECONDS);
      lastError = "";
    } catch (CommandException e) {
      if (before == null) {
        throw e;
      }
      lastError = e.getMessage() + "; waiting for an answer";
    }
    String output = String.valueOf(lastOutput);
    if (screen) {
      WatchScreen.draw(
          lastError.isEmpty()
              ? output
              : "sluice: "
                  + lastError
                  + "\nThe last answer, from "
                  + lastOutputTime
                  + ":\n"
                  + output,
          terminal.raw());
    } else if (!lastError.isEmpty()) {
      if (previousError.isEmpty()) {
        terminal.printError(lastError);
      }
    } else if (before == null
        || !stripVolatileParts(output, json).equals(stripVolatileParts(before, json))) {
      terminal.out().print(before == null || json ? output : "\n" + output);
      terminal.out().flush();
    }
  }

  private static String render(Subcommand.Context context, Renderer renderer) {
    var answer = new ByteArrayOutputStream();
    var out = new PrintStream(answer, false, StandardCharsets.UTF_8);
    return DaemonClient.request(
        context.runtime(),
        daemon -> {
          renderer.draw(daemon, out);
          out.flush();
          return answer.toString(StandardCharsets.UTF_8);
        });
  }

  /** Removes the parts of the output that change even when nothing happens. */
  static String stripVolatileParts(String answer, boolean json) {
    return (json ? VOLATILE_JSON : VOLATILE_TEXT).matcher(answer).replaceAll("");
  }
}
