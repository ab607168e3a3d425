package dev.sluice.cli.config;

import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Declares {@code sluice edit}, which {@link EditCall} carries out. */
public final class EditCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Opens a copy of the active configuration in your editor, which VISUAL or EDITOR selects. When the editor exits, the command checks the copy, shows the differences, and applies it with the trial of 'apply --all'. If the configuration has a cluster block, all directors are changed.",
            "Your edit is kept if it has an error, if its trial fails, or if it would undo a change that somebody has made in the meantime. The command then prints how to continue.")
        .footer(
            "The exit status is 1 if the change was refused, and 3 if the trial failed and was rolled back.");
    Declare.argument(
        spec,
        "FILE",
        "0..*",
        "the files to open instead of the main file, relative to the daemon's configuration folder; or the path of a kept edit");
    Declare.flag(spec, "--all", "has no effect, because all directors are changed anyway");
    RolloutCall.declareSharedOptions(spec, "", /* hasLocalDryRun= */ false);
    RolloutCall.declareClientOptions(spec, "");
    RolloutCall.declareFileOptions(spec, "");
    Declare.flag(spec, "--force", "override the same safeguards as 'apply FILE --all --force'");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Change the configuration of all directors", "sluice edit"),
        new Example("Change an included file", "sluice edit conf.d/web.conf"),
        new Example("Change the configuration while lb2 is down", "sluice edit --skip lb2"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    return new EditCall(line, context)
        .run(
            line.matchedPositionals().isEmpty()
                ? List.of()
                : line.matchedPositionalValue(0, List.<String>of()).stream()
                    .map(name -> OptionParsers.pathAsGiven("edit", name))
                    .toList());
  }
}
