package dev.sluice.cli.change;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.ObjectKindAlias;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.handover.DirectorDrainCall;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * The shared part of the subcommands that change services at runtime, such as {@code drain}, {@code
 * set} and {@code block}.
 *
 * <p>The static methods declare the common arguments and options. An instance reads them from one
 * parsed command line, sends the {@link ServiceChange} to the daemon, and prints the response.
 */
public final class ServiceChangeCall {
  /** The kinds of object that all these subcommands accept. */
  private static final List<String> KINDS = List.of("server", "real", "service");

  static final String LOCAL = "--local";

  private static final String OVERRIDE_FOOTER =
      "The change overrides the configuration file until 'sluice reset', even across restarts.";
  private static final String INCOMPLETE_FOOTER =
      "The exit status is 3 if another director that has the clients has not applied the change.";

  private static final String REFUSAL_FOOTER =
      "If the command is refused, nothing changes, and the exit status is 1. " + INCOMPLETE_FOOTER;

  private final ParseResult line;
  private final String subcommand;

  ServiceChangeCall(String subcommand, ParseResult line) {
    this.subcommand = subcommand;
    this.line = line;
  }

  /** Returns the arguments with which another command names the same object. */
  static String objectArguments(ParseResult line) {
    String service = line.matchedOptionValue("--service", (String) null);
    return (line.matchedPositionalValue(0, "") + " " + line.matchedPositionalValue(1, "")).strip()
        + (service == null ? "" : " --service " + service)
        + (line.hasMatchedOption(LOCAL) ? " " + LOCAL : "");
  }

  /** Declares KIND, NAME and the common options. */
  static void declare(CommandSpec spec, String... description) {
    declareOptions(spec, description);
    spec.usageMessage().footer(OVERRIDE_FOOTER, REFUSAL_FOOTER);
    declareObject(spec);
  }

  /** Declares the arguments KIND and NAME, without any options. */
  static void declareObject(CommandSpec spec) {
    declareKind(spec);
    Declare.argument(spec, "NAME", "1", "a name, or an address with or without its port");
  }

  /** Declares KIND, which is a server, a service or one of {@code otherKinds}. */
  static void declareKind(CommandSpec spec, String... otherKinds) {
    List<String> kinds = new ArrayList<>(KINDS);
    kinds.addAll(List.of(otherKinds));
    Declare.argument(spec, "KIND", "1", ObjectKindAlias.describe(kinds), kinds);
  }

  /**
   * Declares KIND, NAME and the options for a subcommand that also accepts a director, which needs
   * no name.
   */
  static void declareWithDirector(CommandSpec spec, String... description) {
    declareOptions(spec, description);
    spec.usageMessage()
        .footer(
            "If the command is refused, nothing changes. The exit status is then 1 for a"
                + " server or service, and 3 for a director, machine or site. "
                + INCOMPLETE_FOOTER);
    declareKind(spec, DirectorDrainCall.KIND, HostDrainCall.KIND, DirectorDrainCall.SITE);
    Declare.argument(
        spec,
        "NAME",
        "0..1",
        "a name, or an address with or without its port; omit it for director and machine");
    DirectorDrainCall.declare(spec);
  }

  /** Declares the common options, without KIND and NAME. */
  public static void declareOptions(CommandSpec spec, String... description) {
    declareOptionsWithServiceHelp(
        spec, "change the real server only in this service (address or name)", description);
  }

  /** Declares the common options, with {@code service} as the help text of {@code --service}. */
  static void declareOptionsWithServiceHelp(
      CommandSpec spec, String service, String... description) {
    spec.usageMessage().description(description).footer(REFUSAL_FOOTER);
    Declare.value(spec, "--service", "VIP:PORT", service);
    Declare.flag(spec, "--dry-run", "only show what would change");
    Declare.flag(
        spec,
        LOCAL,
        "change only this director, even if the directors share their runtime overrides");
    OutputFormat.declare(spec);
  }

  /**
   * Returns the kind of object that the command names: {@code real} (a real server) or {@code
   * service}.
   */
  String kind() {
    String kind = line.matchedPositionalValue(0, "");
    if (!KINDS.contains(kind)) {
      throw CommandException.usage(
          subcommand
              + ": unknown kind '"
              + kind
              + "'; expected "
              + line.commandSpec().positionalParameters().getFirst().description()[0]);
    }
    return ObjectKindAlias.resolve(kind);
  }

  String name() {
    return line.matchedPositionalValue(1, "");
  }

  /** Throws a usage error if NAME is missing. */
  void requireName() {
    if (name().isEmpty()) {
      String what = kind().equals("real") ? "server" : "service";
      throw CommandException.usage(subcommand + ": which " + what + "? Give its name or address");
    }
  }

  /** Returns the name of the server, or null if the command applies to a whole service. */
  @Nullable String real() {
    return kind().equals("real") ? name() : null;
  }

  /** Returns the name of the service, or null for every service that has the server. */
  @Nullable String service() {
    if (kind().equals("service") && line.hasMatchedOption("--service")) {
      throw CommandException.usage(
          subcommand
              + ": --service can only be used with a server; did you mean '"
              + subcommand
              + " server'?");
    }
    return kind().equals("real") ? line.matchedOptionValue("--service", (String) null) : name();
  }

  /** Declares {@code --keep}. */
  static void declareKeep(CommandSpec spec) {
    Declare.value(
        spec, "--keep", "N", "refuse if a service would have fewer than N healthy servers left");
  }

  /** Returns the value of {@code --keep}, or null if the option is absent. */
  @Nullable Integer keep() {
    String text = line.matchedOptionValue("--keep", (String) null);
    if (text != null && !text.matches("[1-9][0-9]{0,8}")) {
      throw CommandException.usage(
          subcommand + ": --keep '" + text + "': expected a number of servers, 1 or more");
    }
    return text == null ? null : Integer.valueOf(text);
  }

  /**
   * Returns whether {@code --local} keeps the change from being shared with the other directors.
   */
  boolean local() {
    return line.hasMatchedOption(LOCAL);
  }

  /** Returns whether {@code --dry-run} was given. */
  boolean dryRun() {
    return line.hasMatchedOption("--dry-run");
  }

  /** Sends the change to the daemon, prints the result, and returns the exit status. */
  int send(Subcommand.Context context, ServiceChange change) {
    return send(context, List.of(change));
  }

  /**
   * Sends changes that the daemon applies atomically, prints the result, and returns the exit
   * status.
   */
  int send(Subcommand.Context context, List<ServiceChange> all) {
    var changes =
        new ServiceChanges(
            all, dryRun(), null, attributionPrefix(context) + subcommand + "'", local());
    ServiceChangesAnswer answer =
        DaemonClient.request(
            context.runtime(), new Request.ChangeServices(changes), ServiceChangesAnswer.class);
    int status = answer.incomplete() == null ? ExitCode.OK : ExitCode.NO;
    var out = context.terminal().out();
    if (OutputFormat.of(line) == OutputFormat.JSON) {
      out.println(ApiJson.toJson(answer));
      return answer.refused() == null ? status : ExitCode.FAILED;
    }
    if (answer.refused() != null) {
      throw CommandException.failed(answer.refused());
    }
    out.print(formatResponse(answer));
    if (answer.note() != null) {
      answer.note().lines().forEach(context.terminal()::printError);
    }
    if (answer.incomplete() != null) {
      context.terminal().printError(answer.incomplete());
    }
    return status;
  }

  /**
   * Returns the start of the text that attributes a change in the daemon's log. The caller appends
   * the subcommand and a closing quote.
   */
  public static String attributionPrefix(Subcommand.Context context) {
    return context.terminal().user() + " by 'sluice ";
  }

  public static String formatResponse(ServiceChangesAnswer answer) {
    if (answer.changes().isEmpty()) {
      return "nothing to change\n" + formatPeers(answer);
    }
    var text = new StringBuilder();
    if (answer.dryRun()) {
      text.append("this would change:\n");
    } else {
      text.append("generation ").append(answer.generation()).append(" is active:\n");
    }
    answer.changes().forEach(change -> text.append("  ").append(change).append('\n'));
    return text + formatPeers(answer);
  }

  private static String formatPeers(ServiceChangesAnswer answer) {
    List<PeerResult> all = answer.peers() == null ? List.of() : answer.peers();
    String names =
        all.stream()
            .filter(peer -> peer.warning() == null)
            .map(PeerResult::label)
            .collect(Collectors.joining(", "));
    return names.isEmpty() ? "" : (answer.dryRun() ? "also on " : "also active on ") + names + "\n";
  }
}
