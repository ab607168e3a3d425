package dev.sluice.cli.verbs;

import dev.sluice.api.ExitCode;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.why.WhyVerb;
import dev.sluice.linux.FileError;
import dev.sluice.linux.Suggestion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice help [VERB|CODE]}. */
final class HelpVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage().description("Lists the verbs, or explains a verb or a problem code.");
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("0..1")
            .paramLabel("VERB|CODE")
            .type(String.class)
            .description("what to explain; 'problems' lists the codes")
            .build());
    spec.addOption(
        OptionSpec.builder("--completion")
            .type(boolean.class)
            .description("print the bash completion script: source <(sluice help --completion)")
            .build());
    // For completion: what 'why KIND' may be asked after.
    spec.addOption(OptionSpec.builder("--names").type(String.class).hidden(true).build());
    // For tools/dist.
    spec.addOption(OptionSpec.builder("--write-share").type(String.class).hidden(true).build());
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
      WhyVerb.names(report, kind).forEach(context.terminal().out()::println);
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
  static List<String> topics() {
    return Stream.concat(Verbs.names().stream(), ProblemDocs.topics().stream()).toList();
  }

  private static String explain(String name) {
    Verb verb = Verbs.create(name);
    if (verb != null) {
      return VerbLine.usage(name, verb);
    }
    return name.equals(ProblemDocs.LIST)
        ? ProblemDocs.list()
        : ProblemDocs.entry(ProblemCode.named(name).orElseThrow(() -> unknown(name)));
  }

  private static CommandException unknown(String name) {
    String meant =
        Suggestion.to(name.toLowerCase(Locale.ROOT), topics())
            .map(m -> "did you mean '" + m + "'? ")
            .orElse("");
    return CommandException.usage(
        "there is no verb or problem code '"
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
