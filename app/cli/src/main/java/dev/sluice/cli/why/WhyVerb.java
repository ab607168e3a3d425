package dev.sluice.cli.why;

import dev.sluice.api.Api;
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
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.KindAlias;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.command.Watch;
import dev.sluice.cli.status.AnnounceText;
import dev.sluice.cli.text.TextTable;
import dev.sluice.linux.Suggestion;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice why instance|vip|real|service NAME}: what decided, and what proves it. */
public final class WhyVerb implements Verb {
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
    spec.addPositional(
        positional("0", "KIND", KindAlias.describe(KINDS)).completionCandidates(KINDS).build());
    spec.addPositional(positional("1", "NAME", "the object's name or address").build());
    Output.declare(spec);
    Watch.declare(spec);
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

  private static PositionalParamSpec.Builder positional(String index, String label, String text) {
    return PositionalParamSpec.builder()
        .index(index)
        .arity("1")
        .required(true)
        .paramLabel(label)
        .type(String.class)
        .description(text);
  }

  @Override
  public int run(ParseResult line, Context context) {
    String kind = KindAlias.resolve(line.matchedPositionalValue(0, ""));
    String name = line.matchedPositionalValue(1, "");
    if (!WhyAnswer.KINDS.contains(kind)) {
      throw CommandException.usage(
          "why: unknown kind '" + kind + "'; expected " + KindAlias.describe(KINDS));
    }
    Output output = Output.of(line);
    return Watch.show(
        line,
        context,
        (daemon, out) -> {
          String answer = answer(daemon, kind, name);
          out.print(output == Output.JSON ? answer + "\n" : text(daemon, WhyAnswer.from(answer)));
        });
  }

  /** What it prints. */
  public static String text(Connection daemon, String kind, String name)
      throws NoDaemonException, RefusedException {
    return text(daemon, WhyAnswer.from(answer(daemon, kind, name)));
  }

  private static String text(Connection daemon, WhyAnswer answer)
      throws NoDaemonException, RefusedException {
    String present = present(answer, peers(daemon, answer));
    List<Event> earlier = answer.earlier();
    if (earlier == null || earlier.isEmpty()) {
      return present;
    }
    var table = new TextTable("  ");
    earlier.forEach(event -> table.row(event.at(), event.text()));
    return present + "\nBefore this daemon started, newest first\n" + table.text();
  }

  /** The other directors, if the answer is about a service that is left to them. */
  private static List<StatusReport.Peer> peers(Connection daemon, WhyAnswer answer)
      throws NoDaemonException, RefusedException {
    return answer instanceof WhyService why
            && why.services().stream().anyMatch(place -> place.service().isLeftToPeers())
        ? daemon.ask(Request.Status.withoutServices(), StatusReport.class).peers()
        : List.of();
  }

  private static String present(WhyAnswer answer, List<StatusReport.Peer> peers) {
    return switch (answer) {
      case Why why -> new WhyText(why, Instant.now()).text();
      case WhyAnnounced why -> AnnounceText.why(why, Instant.now());
      case WhyReal real -> new WhyRealText(real, Instant.now()).text() + cluster(real.kubernetes());
      case WhyService services ->
          WhyServiceText.of(services, peers) + cluster(services.kubernetes());
    };
  }

  private static String cluster(@Nullable List<String> sentences) {
    return sentences == null
        ? ""
        : sentences.stream().collect(Collectors.joining("\n  ", "Kubernetes:\n  ", "\n"));
  }

  /** The daemon's answer, one line of JSON. */
  private static String answer(Connection daemon, String kind, String name)
      throws NoDaemonException, RefusedException {
    try {
      return daemon.ask(new Request.Why(kind, name));
    } catch (RefusedException e) {
      if (e.unknown()) {
        var report = daemon.ask(new Request.Status(name), StatusReport.class);
        WhyAnswer found = WhyAnswer.of(report, kind, name);
        if (found != null) {
          return Api.toJson(found);
        }
      } else if (!e.absent()) {
        throw e;
      }
    }
    boolean router = kind.equals("instance") || kind.equals("vip");
    Request all = router ? Request.Status.withoutServices() : new Request.Status();
    throw absent(kind, name, names(daemon.ask(all, StatusReport.class), kind));
  }

  /** The complaint about an object that does not exist, with what was probably meant. */
  static CommandException absent(String kind, String name, List<String> known) {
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
            + Suggestion.to(name, known).map(m -> "; did you mean '" + m + "'?").orElse("")
            + (known.isEmpty()
                ? "; it has none at all"
                : few ? "; it has " + String.join(", ", known) : ""));
  }

  /** The names of the daemon's objects of a kind. */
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
