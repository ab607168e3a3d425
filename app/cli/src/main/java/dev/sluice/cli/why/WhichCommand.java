package dev.sluice.cli.why;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.WhichAnswer;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.api.why.WhyService;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.linux.ObjectNames;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice which CLIENT[:PORT] VIP:PORT}, which shows the real server that a client
 * would get, and why. The daemon only queries its data plane, and changes nothing. A service that
 * is given by name is first resolved to its address with an extra request.
 */
public final class WhichCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Shows which server a client would get now, and why: because of an existing"
                + " connection, persistence, or the scheduler. The command only queries the data"
                + " plane, and changes nothing. Without the client's port, it assumes a new"
                + " connection.")
        .footer("The exit status is 3 if this director would not forward the client's packets.");
    Declare.argument(
        spec,
        "CLIENT[:PORT]",
        "1",
        "the client's address, such as 198.51.100.7 or [2001:db8::7]:51000");
    Declare.argument(
        spec,
        "VIP:PORT",
        "1",
        "the service's address, optionally with /udp, or the service's name");
    Declare.value(
        spec, "--proto", "PROTOCOL", "tcp, udp or sctp (default: the protocol of the service)");
    Declare.value(spec, "--in", "DEVICE", "the incoming interface, if firewall marks depend on it");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Show the server for a client's next connection",
            "sluice which 198.51.100.7 192.0.2.10:80"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    OutputFormat output = OutputFormat.of(line);
    WhichAnswer response =
        DaemonClient.request(
            context.runtime(), new Request.Which(buildRequest(line, context)), WhichAnswer.class);
    context
        .terminal()
        .out()
        .print(output == OutputFormat.JSON ? ApiJson.toJson(response) + "\n" : text(response));
    return response.served() ? ExitCode.OK : ExitCode.NO;
  }

  private static WhichQuestion buildRequest(ParseResult line, Context context) {
    String client = line.matchedPositionalValue(0, "");
    String service = line.matchedPositionalValue(1, "");
    String protocol = line.matchedOptionValue("--proto", (String) null);
    try {
      if (ObjectNames.isName(service)) {
        service =
            DaemonClient.request(
                    context.runtime(), new Request.Why("service", service), WhyService.class)
                .destination(service, client, protocol);
      }
      return WhichQuestion.of(
          client, service, protocol, line.matchedOptionValue("--in", (String) null));
    } catch (IllegalArgumentException e) {
      throw CommandException.usage("which: " + e.getMessage());
    }
  }

  /**
   * Formats the response as two lines: the chosen server, and the reason.
   *
   * <pre>
   * 198.51.100.7 to 192.0.2.10:80/tcp: 10.0.0.12:80 by NAT
   *   wlc names it for the next new connection, as things are now
   * </pre>
   */
  static String text(WhichAnswer response) {
    String service = response.service();
    return response.client()
        + " to "
        + (service == null || service.equals(response.destination())
            ? ObjectNames.label(response.serviceName(), response.destination())
            : response.destination()
                + ", service "
                + ObjectNames.label(response.serviceName(), service))
        + ": "
        + (response.served()
            ? ObjectNames.label(response.serverName(), String.valueOf(response.server()))
                + " by "
                + response.method()
            : "no server")
        + "\n  "
        + response.explanation()
        + "\n";
  }
}
