package dev.sluice.cli.help;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.ObjectKindAlias;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.why.WhyCommand;
import dev.sluice.config.KeywordDocs;
import dev.sluice.linux.FileError;
import dev.sluice.linux.SpellingSuggestions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice help}, which lists the subcommands, or explains one subcommand or
 * problem code.
 *
 * <p>Its options also serve the tooling: they print the bash completion script, list the daemon's
 * object names for completion, and write the man pages for the packages.
 */
final class HelpCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage().description("Lists the commands, or explains a command or a problem code.");
    Declare.argument(
        spec,
        "COMMAND|CODE",
        "0..1",
        "the command or problem code to explain; 'problems' lists the codes",
        topics());
    Declare.flag(spec, "--completion", "print the bash completion script");
    // The completion scripts use this hidden option to list the names that 'why KIND' accepts.
    spec.addOption(OptionSpec.builder("--names").type(String.class).hidden(true).build());
    // The packaging scripts in tools/dist use this hidden option to write the man pages.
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
      context.terminal().out().print(ShellCompletionScripts.bash());
      return ExitCode.OK;
    }
    String kind = line.matchedOptionValue("--names", "");
    if (!kind.isEmpty()) {
      StatusReport report =
          DaemonClient.request(context.runtime(), new Request.Status(), StatusReport.class);
      WhyCommand.names(report, ObjectKindAlias.resolve(kind))
          .forEach(context.terminal().out()::println);
      return ExitCode.OK;
    }
    String share = line.matchedOptionValue("--write-share", "");
    if (!share.isEmpty()) {
      return write(OptionParsers.path("--write-share", share), context);
    }
    String name = line.matchedPositionalValue(0, "");
    if (name.isEmpty()) {
      context.terminal().out().print(HelpPage.overview());
      return ExitCode.OK;
    }
    context.terminal().out().print(explain(name));
    return ExitCode.OK;
  }

  /** Returns all subcommands and problem codes that this command can explain. */
  private static List<String> topics() {
    return Stream.concat(Subcommands.names().stream(), ProblemDocs.topics().stream()).toList();
  }

  private static String explain(String name) {
    if (Subcommands.entry(name).isPresent()) {
      return HelpPage.of(name);
    }
    if (ObjectKindAlias.resolve(name).matches("reals?")) {
      return commandsForServers(name.replaceFirst("s$", ""));
    }
    return name.equals(ProblemDocs.LIST_TOPIC)
        ? ProblemDocs.list()
        : ProblemDocs.entry(ProblemCode.named(name).orElseThrow(() -> unknown(name)));
  }

  /**
   * Lists the subcommands whose first argument may be {@code kind}, a name for a real server, or
   * its plural.
   */
  private static String commandsForServers(String kind) {
    var text = new StringBuilder("These commands show or change real servers:\n");
    for (String subcommand : Subcommands.names()) {
      SubcommandRunner.spec(subcommand).positionalParameters().stream()
          .limit(1)
          .flatMap(argument -> Stream.ofNullable(argument.completionCandidates()))
          .flatMap(words -> StreamSupport.stream(words.spliterator(), false))
          .filter(word -> word.equals(kind) || word.equals(kind + "s"))
          .forEach(
              word -> text.append(String.join(" ", "  sluice", subcommand, word)).append('\n'));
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
        Subcommands.equivalent(name)
            .or(() -> SpellingSuggestions.forCommandWord(name.toLowerCase(Locale.ROOT), topics()))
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
