package dev.sluice.cli.status;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.event.Event;
import dev.sluice.api.event.EventList;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice events}: what happened in the daemon, and what happens, also across a restart. */
public final class EventsVerb implements Verb {
  private static final int WAIT_SECONDS = 20;

  /** Between two attempts to reach a daemon that went away. */
  private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT);

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Prints the stored events, including those from before a restart or reboot, and then follows new ones.");
    spec.addOption(
        OptionSpec.builder("--since")
            .type(String.class)
            .paramLabel("AGE|ID")
            .description(
                "show only events newer than AGE, such as 30m, 12h or 7d, or events after this"
                    + " ID; -o wide shows the IDs")
            .build());
    spec.addOption(
        OptionSpec.builder("--no-wait").description("print the stored events and exit").build());
    Output.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Show what happened in the last hour", "sluice events --since 1h --no-wait"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    Output output = Output.of(line);
    boolean wait = !line.hasMatchedOption("--no-wait");
    String asked = line.matchedOptionValue("--since", "0");
    Duration age = age(asked);
    long since = age == null ? Long.parseLong(asked) : 0;
    PrintStream out = context.terminal().out();
    EventList answer = ask(context, since, 0);
    if (age != null) {
      answer = answer.within(age, Instant.now());
    }
    while (true) {
      if (since != 0 && (answer.restarted() || answer.missed() > 0)) {
        context.terminal().err().println("sluice: " + gap(answer));
      }
      for (Event event : answer.events()) {
        if (output != Output.TABLE || !event.type().equals(Event.PLANE_CHANGED)) {
          out.println(text(event, output));
        }
      }
      if (out.checkError() || !wait) {
        return ExitCode.OK;
      }
      since = answer.last();
      answer = await(context, since);
    }
  }

  /** The age that {@code --since} names; null: it names an event's number. */
  static @Nullable Duration age(String text) {
    if (text.matches("\\d{1,18}")) {
      return null;
    }
    if (text.matches("\\d{1,5}d")) {
      return Duration.ofDays(Long.parseLong(text.substring(0, text.length() - 1)));
    }
    try {
      return Duration.ofNanos(DurationParser.nanos("events: --since", text));
    } catch (CommandException _) {
      throw CommandException.usage(
          "events: --since '"
              + text
              + "': expected an age such as 30m, 12h or 7d, or the ID of an event");
    }
  }

  private static EventList ask(Context context, long since, int seconds) {
    var question = new Request.Events(new EventQuestion(since, seconds));
    return DaemonQuestion.ask(context.runtime(), question, EventList.class);
  }

  /** The next events, of the next daemon if need be. */
  private static EventList await(Context context, long since) {
    boolean told = false;
    while (true) {
      try {
        return ask(context, since, WAIT_SECONDS);
      } catch (CommandException e) {
        if (!told) {
          context.terminal().err().println("sluice: " + e.getMessage() + "; waiting for a daemon");
          told = true;
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  static String gap(EventList answer) {
    String missed =
        answer.missed() == 0
            ? ""
            : answer.missed() + " events are missing here: the daemon keeps only the newest";
    String restarted =
        answer.restarted()
            ? "another daemon runs now; the last events of the one before may be missing"
            : "";
    return restarted + (missed.isEmpty() || restarted.isEmpty() ? "" : "; ") + missed;
  }

  static String text(Event e, Output output) {
    String time = TIME.format(Instant.parse(e.at()).atZone(ZoneId.systemDefault()));
    return switch (output) {
      case TABLE -> time + "  " + e.text();
      case WIDE -> "%d  %s  %-7s  %s  %s".formatted(e.id(), time, e.level(), e.type(), e.text());
      case JSON -> Api.toJson(e);
    };
  }
}
