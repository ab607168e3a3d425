package dev.sluice.cli.status;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.event.Event;
import dev.sluice.api.event.EventList;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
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
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice events}, which prints the daemon's stored events and then follows new
 * ones.
 *
 * <p>The command long-polls the control socket on the calling thread, passing the ID of the last
 * event that it has received. If the daemon goes away, the command retries once a second. It warns
 * if events may have been missed, for example during a restart.
 */
public final class EventsCommand implements Subcommand {
  private static final int LONG_POLL_SECONDS = 20;

  /** The delay between two attempts to reach a daemon that has gone away. */
  private static final long RETRY_DELAY_NANOS = Duration.ofSeconds(1).toNanos();

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT);

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Prints the stored events, including those from before a restart or reboot, and then follows new ones.");
    Declare.value(
        spec,
        "--since",
        "AGE|ID",
        "show only events newer than AGE, such as 30m, 12h or 7d, or events after this"
            + " ID; -o wide shows the IDs");
    Declare.flag(spec, "--no-wait", "print the stored events and exit");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Show what happened in the last hour", "sluice events --since 1h --no-wait"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    OutputFormat output = OutputFormat.of(line);
    boolean wait = !line.hasMatchedOption("--no-wait");
    String sinceOption = line.matchedOptionValue("--since", "0");
    Duration age = age(sinceOption);
    long since = age == null ? Long.parseLong(sinceOption) : 0;
    PrintStream out = context.terminal().out();
    EventList response = fetch(context, since, 0);
    if (age != null) {
      response = response.within(age, Instant.now());
    }
    while (true) {
      if (since != 0 && (response.restarted() || response.missed() > 0)) {
        context.terminal().err().println("sluice: " + missedEventsWarning(response));
      }
      for (Event event : response.events()) {
        if (output != OutputFormat.TABLE || !event.type().equals(Event.PLANE_CHANGED)) {
          out.println(text(event, output));
        }
      }
      if (out.checkError() || !wait) {
        return ExitCode.OK;
      }
      since = response.last();
      response = await(context, since);
    }
  }

  /** Parses the value of {@code --since} as an age. Returns null if the value is an event ID. */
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

  private static EventList fetch(Context context, long since, int seconds) {
    var request = new Request.Events(new EventQuestion(since, seconds));
    return DaemonClient.request(context.runtime(), request, EventList.class);
  }

  /** Waits for the events after {@code since}, and retries until a daemon responds. */
  private static EventList await(Context context, long since) {
    boolean errorPrinted = false;
    while (true) {
      try {
        return fetch(context, since, LONG_POLL_SECONDS);
      } catch (CommandException e) {
        if (!errorPrinted) {
          context.terminal().err().println("sluice: " + e.getMessage() + "; waiting for a daemon");
          errorPrinted = true;
        }
        LockSupport.parkNanos(RETRY_DELAY_NANOS);
      }
    }
  }

  static String missedEventsWarning(EventList response) {
    String missed =
        response.missed() == 0
            ? ""
            : response.missed() + " events are missing here: the daemon keeps only the newest";
    String restarted =
        response.restarted()
            ? "another daemon runs now; the last events of the one before may be missing"
            : "";
    return restarted + (missed.isEmpty() || restarted.isEmpty() ? "" : "; ") + missed;
  }

  static String text(Event e, OutputFormat output) {
    String time = TIME.format(Instant.parse(e.at()).atZone(ZoneId.systemDefault()));
    return switch (output) {
      case TABLE -> time + "  " + e.text();
      case WIDE -> "%d  %s  %-7s  %s  %s".formatted(e.id(), time, e.level(), e.type(), e.text());
      case JSON -> ApiJson.toJson(e);
    };
  }
}
