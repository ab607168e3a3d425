package dev.sluice.cli.verbs;

import dev.sluice.api.ExitCode;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.KindAlias;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.why.WhyVerb;
import dev.sluice.config.KeywordDocs;
import dev.sluice.linux.FileError;
import dev.sluice.linux.Suggestion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice help [COMMAND|CODE]}. */
final class HelpVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage().description("Lists the commands, or explains a command or a problem code.");
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("0..1")
            .paramLabel("COMMAND|CODE")
            .completionCandidates(topics())
            .type(String.class)
            .description("the command or problem code to explain; 'problems' lists the codes")
            .build());
    spec.addOption(
        OptionSpec.builder("--completion")
            .type(boolean.class)
            .description("print the bash completion script")
            .build());
    // For completion: what 'why KIND' may be asked after.
    spec.addOption(OptionSpec.builder("--names").type(String.class).hidden(true).build());
    // For tools/dist.
    spec.addOption(OptionSpec.builder("--write-share").type(String.class).hidden(true).build());
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Explain a problem that 'sluice status' reports", "sluice help service_down"),
        new Example("Turn on completion in bash", "source <(sluice help --completion)"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    if (line.hasMatchedOption("--completion")) {
      context.terminal().out().print(Completion.bash());
      return ExitCode.OK;
    }
    String kind = line.matchedOptionValue("--names", "");
    if (!kind.isEmpty()) {
      StatusReport report =
          DaemonQuestion.ask(context.runtime(), new Request.Status(), StatusReport.class);
      WhyVerb.names(report, KindAlias.resolve(kind)).forEach(context.terminal().out()::println);
      return ExitCode.OK;
    }
    String share = line.matchedOptionValue("--write-share", "");
    if (!share.isEmpty()) {
      return write(RunSettings.path("--write-share", share), context);
    }
    String name = line.matchedPositionalValue(0, "");
    if (name.isEmpty()) {
      context.terminal().out().print(HelpPage.text());
      return ExitCode.OK;
    }
    context.terminal().out().print(explain(name));
    return ExitCode.OK;
  }

  /** All that can be explained. */
  private static List<String> topics() {
    return Stream.concat(Verbs.names().stream(), ProblemDocs.topics().stream()).toList();
  }

  private static String explain(String name) {
    if (Verbs.entry(name).isPresent()) {
      return HelpPage.of(name);
    }
    if (KindAlias.resolve(name).matches("reals?")) {
      return commandsForServers(name.replaceFirst("s$", ""));
    }
    return name.equals(ProblemDocs.LIST)
        ? ProblemDocs.list()
        : ProblemDocs.entry(ProblemCode.named(name).orElseThrow(() -> unknown(name)));
  }

  /** Lists the commands whose first argument may be this word for a real server, or its plural. */
  private static String commandsForServers(String kind) {
    var text = new StringBuilder("These commands show or change real servers:\n");
    for (String verb : Verbs.names()) {
      VerbLine.spec(verb).positionalParameters().stream()
          .limit(1)
          .flatMap(argument -> Stream.ofNullable(argument.completionCandidates()))
          .flatMap(words -> StreamSupport.stream(words.spliterator(), false))
          .filter(word -> word.equals(kind) || word.equals(kind + "s"))
          .forEach(word -> text.append(String.join(" ", "  sluice", verb, word)).append('\n'));
    }
    return text
        + "\n'sluice help COMMAND' explains a command. For the configuration file, see\n"
        + "'sluice check --explain real_server'.\n";
  }

  private static CommandException unknown(String name) {
    if (KeywordDocs.all().stream().anyMatch(entry -> entry.keyword().equals(name))) {
      return CommandException.usage(
          "there is no command '"
              + name
              + "'; for the configuration keyword, run 'sluice check --explain "
              + name
              + "'");
    }
    String meant =
        Verbs.equivalent(name)
            .or(() -> Suggestion.to(name.toLowerCase(Locale.ROOT), topics()))
            .map(m -> "did you mean '" + m + "'? ")
            .orElse("");
    return CommandException.usage(
        "there is no command or problem code '"
            + name
            + "'; "
            + meant
            + "'sluice help' and 'sluice help problems' list them");
  }

  private static int write(Path share, Context context) {
    try {
      new ManualPages(context.terminal().environment()).write(share);
      return ExitCode.OK;
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot write the pages to " + share + ": " + FileError.reason(e));
    }
  }
}
