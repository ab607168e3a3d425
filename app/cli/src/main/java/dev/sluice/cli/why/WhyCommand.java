package dev.sluice.cli.why;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.control.ControlClient.Connection;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.event.Event;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.AnnounceReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.why.Why;
import dev.sluice.api.why.WhyAnnounced;
import dev.sluice.api.why.WhyAnswer;
import dev.sluice.api.why.WhyReal;
import dev.sluice.api.why.WhyService;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.ObjectKindAlias;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.WatchLoop;
import dev.sluice.cli.status.AnnouncedAddressFormatter;
import dev.sluice.cli.text.TextTable;
import dev.sluice.linux.SpellingSuggestions;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice why KIND NAME}, which explains the state of a VRRP instance, a VIP, a
 * real server or a service.
 *
 * <p>The daemon computes the explanation. This class prints it as JSON, or passes it to the
 * formatter for its kind, such as {@link WhyServiceFormatter}. {@code sluice top} and shell
 * completion use the static methods.
 */
public final class WhyCommand implements Subcommand {
  private static final List<String> KINDS = List.of("instance", "vip", "server", "real", "service");

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Explains the state of a VRRP instance, a VIP, a real server or a service.",
            "For an instance or a VIP, it shows which director is the master, and why. The"
                + " deciding factor is marked with '>'. For an announced VIP, it shows each"
                + " condition of the announcement, and the routers that the route is exported to.",
            "For a real server, it shows whether the server gets traffic, the result of"
                + " each health check, and the server's history.",
            "For a service, it shows whether clients are served. If they are not, it shows"
                + " the evidence and the fix.");
    Declare.argument(spec, "KIND", "1", ObjectKindAlias.describe(KINDS), KINDS);
    Declare.argument(spec, "NAME", "1", "the object's name or address");
    OutputFormat.declare(spec);
    WatchLoop.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Find out why a server gets no traffic", "sluice why server 192.0.2.21"),
        new Example("Find out which director has a VIP, and why", "sluice why vip 192.0.2.10"),
        new Example(
            "Find out whether the clients of a service are served",
            "sluice why service 192.0.2.10:80"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    String kind = ObjectKindAlias.resolve(line.matchedPositionalValue(0, ""));
    String name = line.matchedPositionalValue(1, "");
    if (!WhyAnswer.KINDS.contains(kind)) {
      throw CommandException.usage(
          "why: unknown kind '" + kind + "'; expected " + ObjectKindAlias.describe(KINDS));
    }
    OutputFormat output = OutputFormat.of(line);
    return WatchLoop.show(
        line,
        context,
        (daemon, out) -> {
          String response = fetchExplanation(daemon, kind, name);
          out.print(
              output == OutputFormat.JSON
                  ? response + "\n"
                  : text(daemon, WhyAnswer.from(response)));
        });
  }

  /**
   * Requests an explanation from the daemon, and returns it as the text that the command prints.
   */
  public static String text(Connection daemon, String kind, String name)
      throws NoDaemonException, RefusedException {
    return text(daemon, WhyAnswer.from(fetchExplanation(daemon, kind, name)));
  }

  private static String text(Connection daemon, WhyAnswer response)
      throws NoDaemonException, RefusedException {
    String present = formatCurrentState(response, peers(daemon, response));
    List<Event> earlier = response.earlier();
    if (earlier == null || earlier.isEmpty()) {
      return present;
    }
    var table = new TextTable("  ");
    earlier.forEach(event -> table.row(event.at(), event.text()));
    return present + "\nBefore this daemon started, newest first\n" + table.text();
  }

  /**
   * Fetches the peers if the explanation is about a service whose clients go to another director.
   * Otherwise returns an empty list.
   */
  private static List<StatusReport.Peer> peers(Connection daemon, WhyAnswer response)
      throws NoDaemonException, RefusedException {
    return response instanceof WhyService why
            && why.services().stream().anyMatch(place -> place.service().isLeftToPeers())
        ? daemon.send(Request.Status.withoutServices(), StatusReport.class).peers()
        : List.of();
  }

  private static String formatCurrentState(WhyAnswer response, List<StatusReport.Peer> peers) {
    return switch (response) {
      case Why why -> new WhyInstanceFormatter(why, Instant.now()).text();
      case WhyAnnounced why -> AnnouncedAddressFormatter.why(why, Instant.now());
      case WhyReal real ->
          new WhyRealServerFormatter(real, Instant.now()).text()
              + kubernetesSection(real.kubernetes());
      case WhyService services ->
          WhyServiceFormatter.of(services, peers) + kubernetesSection(services.kubernetes());
    };
  }

  private static String kubernetesSection(@Nullable List<String> sentences) {
    return sentences == null
        ? ""
        : sentences.stream().collect(Collectors.joining("\n  ", "Kubernetes:\n  ", "\n"));
  }

  /**
   * Returns the daemon's explanation as one line of JSON, or throws an error if the object does not
   * exist.
   */
  private static String fetchExplanation(Connection daemon, String kind, String name)
      throws NoDaemonException, RefusedException {
    try {
      return daemon.send(new Request.Why(kind, name));
    } catch (RefusedException e) {
      if (!e.absent()) {
        throw e;
      }
    }
    boolean router = kind.equals("instance") || kind.equals("vip");
    Request all = router ? Request.Status.withoutServices() : new Request.Status();
    throw notFoundError(kind, name, names(daemon.send(all, StatusReport.class), kind));
  }

  /** Returns the error for an object that does not exist, with a suggestion of a similar name. */
  static CommandException notFoundError(String kind, String name, List<String> known) {
    String what =
        switch (kind) {
          case "vip" -> "virtual address";
          case "real" -> "real server";
          default -> kind;
        };
    boolean few = kind.equals("instance") || kind.equals("vip");
    return CommandException.failed(
        "the daemon has no "
            + what
            + " '"
            + name
            + "'"
            + SpellingSuggestions.forCommandWord(name, known)
                .map(m -> "; did you mean '" + m + "'?")
                .orElse("")
            + (known.isEmpty()
                ? "; it has none at all"
                : few ? "; it has " + String.join(", ", known) : ""));
  }

  /** Returns the names of the daemon's objects of one kind. */
  public static List<String> names(StatusReport report, String kind) {
    return switch (kind) {
      case "instance" -> report.vrrp().stream().map(VrrpReport::name).toList();
      case "vip" ->
          Stream.concat(
                  report.vrrp().stream().flatMap(v -> v.vips().stream()),
                  Stream.ofNullable(report.announce())
                      .flatMap(of -> of.addresses().stream().map(AnnounceReport.Address::address)))
              .toList();
      case "real" -> WhyReal.known(report);
      case "service" -> WhyService.known(report);
      default -> List.of();
    };
  }
}
