package dev.sluice.cli.why;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.linux.ObjectNames;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice trace}, which prints each packet that the data plane sees, with its
 * verdict and the chosen real server.
 *
 * <p>The command polls the daemon for new packets on the calling thread, until the limit of packets
 * or seconds is reached. With {@code --pcap} it delegates to {@link PcapCaptureRunner}.
 */
public final class TraceCommand implements Subcommand {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.S", Locale.ROOT).withZone(ZoneId.systemDefault());

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Prints each TCP, UDP and SCTP packet that the data plane sees, what the data"
                + " plane did with it (the verdict), and the real server.",
            "tcpdump sees forwarded packets if the data plane is attached at tc, but not at"
                + " XDP. --pcap captures packets in both cases, in the form in which they"
                + " arrived.");
    Declare.value(
        spec,
        "--host",
        "ADDRESS",
        "show only packets from or to this address, name or network (ADDRESS/LENGTH)");
    Declare.value(spec, "--port", "PORT", "show only packets from or to this port");
    Declare.value(spec, "-c", "--count", "PACKETS", "stop after this number of packets");
    Declare.value(spec, "-t", "--seconds", "SECONDS", "stop after this number of seconds");
    Declare.value(
        spec,
        "--pcap",
        "FILE",
        "write the packets to FILE as pcapng, with the verdicts as comments; - means"
            + " standard output");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Show the next 20 packets of one client",
            "sluice trace --host 198.51.100.7 --count 20"),
        new Example(
            "Capture port 443 for Wireshark",
            "sluice trace --port 443 --seconds 10 --pcap /tmp/https.pcapng"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    OutputFormat output = OutputFormat.of(line);
    String host = line.matchedOptionValue("--host", (String) null);
    int port = number(line, "--port", 0, 65535);
    int left = number(line, "-c", Integer.MAX_VALUE, Integer.MAX_VALUE);
    int seconds = number(line, "-t", Integer.MAX_VALUE, Integer.MAX_VALUE);
    long end = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    String pcap = line.matchedOptionValue("--pcap", (String) null);
    if (pcap != null) {
      if (output != OutputFormat.TABLE) {
        throw CommandException.usage("trace: --pcap cannot be combined with -o");
      }
      return new PcapCaptureRunner(context, host, port).run(pcap, left, end);
    }
    var out = context.terminal().out();
    int after = -1;
    while (true) {
      var request = new Request.Trace(new TraceQuestion(host, port, after, false));
      TraceAnswer response = DaemonClient.request(context.runtime(), request, TraceAnswer.class);
      for (TraceAnswer.Packet packet : response.packets()) {
        out.println(text(packet, output));
        if (--left == 0) {
          return ExitCode.OK;
        }
      }
      out.flush();
      after = response.last();
      if (System.nanoTime() - end > 0) {
        return ExitCode.OK;
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  private static int number(ParseResult line, String option, int otherwise, int max) {
    String text = line.matchedOptionValue(option, (String) null);
    if (text == null) {
      return otherwise;
    }
    if (!text.matches("\\d{1,9}") || Integer.parseInt(text) < 1 || Integer.parseInt(text) > max) {
      throw CommandException.usage("trace: " + option + " '" + text + "': expected 1 to " + max);
    }
    return Integer.parseInt(text);
  }

  /** Formats a traced packet as one line. The wide format adds the time and the service. */
  public static String text(TraceAnswer.Packet p, OutputFormat output) {
    if (output == OutputFormat.JSON) {
      return ApiJson.toJson(p);
    }
    boolean wide = output == OutputFormat.WIDE;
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
