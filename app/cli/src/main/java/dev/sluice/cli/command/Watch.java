package dev.sluice.cli.command;

import dev.sluice.api.ExitCode;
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
 * {@code --watch}: an answer of the daemon is printed again whenever it has changed, until Ctrl-C.
 * It outlasts the daemon, and waits for the next one.
 */
public final class Watch {
  private static final String OPTION = "--watch";
  private static final String PACE = "1s";
  private static final long LEAST_NANOS = 100_000_000L;

  /** Lengths of time in texts, the blanks that align them, and how often a check was tried. */
  private static final Pattern TEXT_CLOCKS =
      Pattern.compile(
          "\\d+(\\.\\d+)?( m?s|[smhd](\\d+[smh])?)\\b|\\d+ of \\d+ tr(y|ies)|\\d+ \\w+ in a row| +");

  /** The same in JSON, what each advert counts, and packets that were none of the plane's. */
  private static final Pattern JSON_CLOCKS =
      Pattern.compile(
          "\"(timer_ms|preempt_delay_ms|behind_ms|at|duration_ms|downtime_seconds|runs|in_arow"
              + "|advert_sent|advert_received|timers|late_\\w+"
              + "|no_service|other_host|other_protocol|icmp|not_ip)\":[^,}\\]]*"
              + "|\\d+(\\.\\d+)? m?s\\b");

  /** What is watched. */
  public interface Picture {
    /** Asks the daemon and writes its answer, whole lines. */
    void draw(Connection daemon, PrintStream out) throws NoDaemonException, RefusedException;
  }

  private final Terminal terminal;
  private final boolean json;

  /** The last answer; null: there was none yet. */
  private @Nullable String last;

  private LocalTime at = LocalTime.MIN;

  /** Why there is no newer one; empty: there is. */
  private String trouble = "";

  private Watch(Terminal terminal, boolean json) {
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
              // In 'get --watch services' the next word is none of ours.
              if (" ".equals(how.get("separator"))) {
                words.push(PACE);
              }
              return false;
            })
            .build());
  }

  /** Shows the answer once, or as long as the line asks for it. */
  public static int show(ParseResult line, Verb.Context context, Picture picture) {
    if (!line.hasMatchedOption(OPTION)) {
      return once(context, picture);
    }
    String pace = line.matchedOptionValue(OPTION, PACE);
    long nanos = DurationParser.nanos(OPTION, pace);
    if (nanos < LEAST_NANOS) {
      throw CommandException.usage(OPTION + ": '" + pace + "' is too short: 100ms or more");
    }
    return new Watch(context.terminal(), Output.of(line) == Output.JSON)
        .run(context, picture, nanos);
  }

  /** Shows the answer. */
  public static int once(Verb.Context context, Picture picture) {
    return DaemonQuestion.ask(
        context.runtime(),
        daemon -> {
          picture.draw(daemon, context.terminal().out());
          return ExitCode.OK;
        });
  }

  private int run(Verb.Context context, Picture picture, long pace) {
    boolean screen = Screen.isOne(terminal);
    if (OwnCommandLine.known()) {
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
      Screen.begin(terminal.out());
    }
    while (!terminal.out().checkError() && !terminal.raw().checkError()) {
      look(context, picture, screen);
      LockSupport.parkNanos(pace);
    }
    return ExitCode.OK; // whoever read it has gone
  }

  private void look(Verb.Context context, Picture picture, boolean screen) {
    String before = last;
    String troubleBefore = trouble;
    try {
      last = ask(context, picture);
      at = LocalTime.now(ZoneId.systemDefault()).truncatedTo(ChronoUnit.SECONDS);
      trouble = "";
    } catch (CommandException e) {
      if (before == null) {
        throw e;
      }
      trouble = e.getMessage() + "; waiting for an answer";
    }
    String now = String.valueOf(last);
    if (screen) {
      Screen.draw(
          trouble.isEmpty()
              ? now
              : "sluice: " + trouble + "\nThe last answer, from " + at + ":\n" + now,
          terminal.raw());
    } else if (!trouble.isEmpty()) {
      if (troubleBefore.isEmpty()) {
        terminal.complain(trouble);
      }
    } else if (before == null || !withoutClocks(now, json).equals(withoutClocks(before, json))) {
      terminal.out().print(before == null || json ? now : "\n" + now);
      terminal.out().flush();
    }
  }

  private static String ask(Verb.Context context, Picture picture) {
    var answer = new ByteArrayOutputStream();
    var out = new PrintStream(answer, false, StandardCharsets.UTF_8);
    return DaemonQuestion.ask(
        context.runtime(),
        daemon -> {
          picture.draw(daemon, out);
          out.flush();
          return answer.toString(StandardCharsets.UTF_8);
        });
  }

  /** An answer without what changes although nothing happens. */
  static String withoutClocks(String answer, boolean json) {
    return (json ? JSON_CLOCKS : TEXT_CLOCKS).matcher(answer).replaceAll("");
  }
}
