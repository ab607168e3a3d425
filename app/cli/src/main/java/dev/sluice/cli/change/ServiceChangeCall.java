package dev.sluice.cli.change;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.KindAlias;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.handover.DirectorCall;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/**
 * What the verbs have in common that change services while the daemon runs: {@code drain}, {@code
 * set} and others.
 */
public final class ServiceChangeCall {
  /** The kinds of object that all these verbs accept. */
  private static final List<String> KINDS = List.of("server", "real", "service");

  static final String LOCAL = "--local";

  private static final String OVERRIDES =
      "The change overrides the configuration file until 'sluice reset', even across restarts.";
  private static final String REFUSED =
      "If the command is refused, nothing changes, and the exit status is 1.";

  private final ParseResult line;
  private final String verb;

  ServiceChangeCall(String verb, ParseResult line) {
    this.verb = verb;
    this.line = line;
  }

  /** Declares KIND and NAME, and the options of every such verb. */
  static void declare(CommandSpec spec, String... description) {
    options(spec, description);
    spec.usageMessage().footer(OVERRIDES, REFUSED);
    declareObject(spec);
  }

  /** Declares KIND and NAME alone. */
  static void declareObject(CommandSpec spec) {
    declareKind(spec);
    word(spec, "1", "NAME", "a name, or an address with or without its port");
  }

  /** Declares KIND, which is a server, a service or one of {@code otherKinds}. */
  static void declareKind(CommandSpec spec, String... otherKinds) {
    List<String> kinds = new ArrayList<>(KINDS);
    kinds.addAll(List.of(otherKinds));
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("1")
            .required(true)
            .paramLabel("KIND")
            .type(String.class)
            .completionCandidates(kinds)
            .description(KindAlias.describe(kinds))
            .build());
  }

  /** The same for a verb that also takes the director, which has no name. */
  static void declareWithDirector(CommandSpec spec, String... description) {
    options(spec, description);
    spec.usageMessage()
        .footer(
            "If the command is refused, nothing changes. The exit status is then 1 for a"
                + " server or service, and 3 for a director, machine or site.");
    declareKind(spec, DirectorCall.KIND, MachineCall.KIND, DirectorCall.SITE);
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("1")
            .arity("0..1")
            .paramLabel("NAME")
            .type(String.class)
            .description(
                "a name, or an address with or without its port; omit it for director and"
                    + " machine")
            .build());
    DirectorCall.declare(spec);
  }

  /** Declares the options alone. */
  public static void options(CommandSpec spec, String... description) {
    optionsWithService(
        spec, "change the real server only in this service (address or name)", description);
  }

  /** The same, with another meaning of {@code --service}. */
  static void optionsWithService(CommandSpec spec, String service, String... description) {
    spec.usageMessage().description(description).footer(REFUSED);
    option(spec, "VIP:PORT", service, "--service");
    spec.addOption(
        OptionSpec.builder("--dry-run")
            .type(boolean.class)
            .description("only show what would change")
            .build());
    spec.addOption(
        OptionSpec.builder(LOCAL)
            .type(boolean.class)
            .description(
                "change only this director, even if the directors share their runtime overrides")
            .build());
    Output.declare(spec);
  }

  static void word(CommandSpec spec, String index, String label, String description) {
    spec.addPositional(
        PositionalParamSpec.builder()
            .index(index)
            .arity("1")
            .required(true)
            .paramLabel(label)
            .type(String.class)
            .description(description)
            .build());
  }

  static void option(CommandSpec spec, String label, String description, String name) {
    spec.addOption(
        OptionSpec.builder(name)
            .type(String.class)
            .paramLabel(label)
            .description(description)
            .build());
  }

  /** The object's kind: real or service. */
  String kind() {
    String kind = line.matchedPositionalValue(0, "");
    if (!KINDS.contains(kind)) {
      throw CommandException.usage(
          verb
              + ": unknown kind '"
              + kind
              + "'; expected "
              + line.commandSpec().positionalParameters().getFirst().description()[0]);
    }
    return KindAlias.resolve(kind);
  }

  String name() {
    return line.matchedPositionalValue(1, "");
  }

  /** Ends the verb if nothing is named. */
  void demandName() {
    if (name().isEmpty()) {
      String what = kind().equals("real") ? "server" : "service";
      throw CommandException.usage(verb + ": which " + what + "? Give its name or address");
    }
  }

  /** The server that is meant; null: a service as a whole. */
  @Nullable String real() {
    return kind().equals("real") ? name() : null;
  }

  /** The service that is meant; null: every one that has the server. */
  @Nullable String service() {
    if (kind().equals("service") && line.hasMatchedOption("--service")) {
      throw CommandException.usage(
          verb + ": --service can only be used with a server; did you mean '" + verb + " server'?");
    }
    return kind().equals("real") ? line.matchedOptionValue("--service", (String) null) : name();
  }

  /** Declares {@code --keep}. */
  static void declareKeep(CommandSpec spec) {
    option(spec, "N", "refuse if a service would have fewer than N healthy servers left", "--keep");
  }

  /** The value of {@code --keep}; null: it is not given. */
  @Nullable Integer keep() {
    String text = line.matchedOptionValue("--keep", (String) null);
    if (text != null && !text.matches("[1-9][0-9]{0,8}")) {
      throw CommandException.usage(
          verb + ": --keep '" + text + "': expected a number of servers, 1 or more");
    }
    return text == null ? null : Integer.valueOf(text);
  }

  /** Whether the change stays on this director. */
  boolean local() {
    return line.hasMatchedOption(LOCAL);
  }

  /** Whether the line only asks. */
  boolean dryRun() {
    return line.hasMatchedOption("--dry-run");
  }

  /** Has the daemon make the change, and says what came of it. */
  int send(Verb.Context context, ServiceChange change) {
    return send(context, List.of(change));
  }

  /** The same for changes that are made as a whole. */
  int send(Verb.Context context, List<ServiceChange> all) {
    var changes = new ServiceChanges(all, dryRun(), null, user(context) + verb + "'", local());
    ServiceChangesAnswer answer =
        DaemonQuestion.ask(
            context.runtime(), new Request.ChangeServices(changes), ServiceChangesAnswer.class);
    var out = context.terminal().out();
    if (Output.of(line) == Output.JSON) {
      out.println(Api.toJson(answer));
      return answer.refused() == null ? ExitCode.OK : ExitCode.FAILED;
    }
    if (answer.refused() != null) {
      throw CommandException.failed(answer.refused());
    }
    out.print(text(answer));
    if (answer.note() != null) {
      answer.note().lines().forEach(context.terminal()::complain);
    }
    return ExitCode.OK;
  }

  /** Who is at the keyboard, for the log. */
  public static String user(Verb.Context context) {
    return context.terminal().user() + " by 'sluice ";
  }

  public static String text(ServiceChangesAnswer answer) {
    if (answer.changes().isEmpty()) {
      return "nothing to change\n" + peers(answer);
    }
    var text = new StringBuilder();
    if (answer.dryRun()) {
      text.append("this would change:\n");
    } else {
      text.append("generation ").append(answer.generation()).append(" is active:\n");
    }
    answer.changes().forEach(change -> text.append("  ").append(change).append('\n'));
    return text + peers(answer);
  }

  private static String peers(ServiceChangesAnswer answer) {
    List<PeerResult> all = answer.peers() == null ? List.of() : answer.peers();
    String names =
        all.stream()
            .filter(peer -> peer.warning() == null)
            .map(PeerResult::label)
            .collect(Collectors.joining(", "));
    return names.isEmpty() ? "" : (answer.dryRun() ? "also on " : "also active on ") + names + "\n";
  }
}
