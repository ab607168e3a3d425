package dev.sluice.cli.why;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import dev.sluice.linux.ObjectNames;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * {@code sluice trace}: packets as they come, what the plane decided, and which server got them.
 */
public final class TraceVerb implements Verb {
  private static final Duration PERIOD = Duration.ofMillis(200);
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.S", Locale.ROOT).withZone(ZoneId.systemDefault());

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Prints the packets that the forwarding plane sees, its verdict on each, and the real"
                + " server. It covers TCP, UDP and SCTP. tcpdump sees forwarded packets at tc, but"
                + " not at XDP; --pcap captures them at both, as they arrived.");
    option(
        spec,
        "ADDRESS",
        "only packets from or to it; also a name, or a network as ADDRESS/BITS",
        "--host");
    option(spec, "PORT", "only packets from or to it", "--port");
    option(spec, "PACKETS", "end after so many", "-c", "--count");
    option(spec, "SECONDS", "end after so long", "-t", "--seconds");
    option(
        spec,
        "FILE",
        "write pcapng, with the verdicts as comments; - is standard output",
        "--pcap");
    Output.declare(spec);
  }

  private static void option(CommandSpec spec, String label, String what, String... names) {
    spec.addOption(
        OptionSpec.builder(names).type(String.class).paramLabel(label).description(what).build());
  }

  @Override
  public int run(ParseResult line, Context context) {
    Output output = Output.of(line);
    String host = line.matchedOptionValue("--host", (String) null);
    int port = number(line, "--port", 0, 65535);
    int left = number(line, "-c", Integer.MAX_VALUE, Integer.MAX_VALUE);
    int seconds = number(line, "-t", Integer.MAX_VALUE, Integer.MAX_VALUE);
    long end = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    String pcap = line.matchedOptionValue("--pcap", (String) null);
    if (pcap != null) {
      if (output != Output.TABLE) {
        throw CommandException.usage("trace: --pcap and -o exclude each other");
      }
      return new Capture(context, host, port).run(pcap, left, end);
    }
    var out = context.terminal().out();
    int after = -1;
    while (true) {
      var question = new Request.Trace(new TraceQuestion(host, port, after, false));
      TraceAnswer answer = DaemonQuestion.ask(context.runtime(), question, TraceAnswer.class);
      for (TraceAnswer.Packet packet : answer.packets()) {
        out.println(text(packet, output));
        if (--left == 0) {
          return ExitCode.OK;
        }
      }
      out.flush();
      after = answer.last();
      if (System.nanoTime() - end > 0) {
        return ExitCode.OK;
      }
      LockSupport.parkNanos(PERIOD.toNanos());
    }
  }

  private static int number(ParseResult line, String option, int otherwise, int most) {
    String text = line.matchedOptionValue(option, (String) null);
    if (text == null) {
      return otherwise;
    }
    if (!text.matches("\\d{1,9}") || Integer.parseInt(text) < 1 || Integer.parseInt(text) > most) {
      throw CommandException.usage("trace: " + option + " '" + text + "': expected 1 to " + most);
    }
    return Integer.parseInt(text);
  }

  /** A line; wide also has the time and the service. */
  public static String text(TraceAnswer.Packet p, Output output) {
    if (output == Output.JSON) {
      return Api.toJson(p);
    }
    boolean wide = output == Output.WIDE;
    return (wide && p.at() != null ? TIME.format(Instant.parse(p.at())) + "  " : "")
        + p.device()
        + "  "
        + p.source()
        + " > "
        + p.destination()
        + "  "
        + p.protocol()
        + " "
        + p.bytes()
        + " bytes  "
        + p.verdict()
        + (p.server() == null ? "" : "  " + ObjectNames.label(p.serverName(), p.server()))
        + (wide && p.service() != null
            ? "  of " + ObjectNames.label(p.serviceName(), p.service())
            : "");
  }
}
