package dev.sluice.cli.verbs;

import dev.sluice.api.ExitCode;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.why.WhyVerb;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice help [VERB]}. */
final class HelpVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage().description("Lists the verbs, or explains one.");
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("0..1")
            .paramLabel("VERB")
            .type(String.class)
            .description("the verb to explain")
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
    Verb verb = Verbs.create(name);
    if (verb == null) {
      throw Verbs.unknown(name);
    }
    context.terminal().out().print(VerbLine.usage(name, verb));
    return ExitCode.OK;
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
