package dev.sluice.cli.config;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.daemon.history.LocalDirectorFiles;
import dev.sluice.daemon.history.LocalRollback;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice rollback}, which restores an earlier configuration: with {@link
 * LocalRollback} on this director, or with {@link RolloutCall} on all directors.
 */
public final class RollbackCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Restores the configuration with this ID from 'sluice history', with its included"
                + " and copied files.",
            "Without an ID, it ends a trial of 'apply --confirm', or else discards edits that were"
                + " never loaded and keeps a copy of them, or else restores the previous"
                + " configuration. A second rollback then undoes the first.",
            "With --all, it changes every director, and without an ID it undoes the last 'apply"
                + " --all'. It runs the same checks and trial as 'apply --all', except"
                + " that a loss of clients does not stop it. A second 'rollback --all' has no"
                + " further effect.")
        .footer(
            "The exit status is 3 if there is nothing to roll back to, or if the trial of"
                + " --all has failed.");
    RolloutCall.declare(spec, /* hasLocalDryRun= */ true);
    Declare.flag(spec, "--force", "override the same safeguards as 'apply FILE --force'");
    Declare.argument(
        spec,
        "ID|FILE",
        "0..1",
        "the ID of a configuration; or, with --all, a file whose cluster block lists the"
            + " directors, if this machine is not one of them");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Undo the last 'apply --all' on all directors", "sluice rollback --all"),
        new Example(
            "Show what configuration 7 would change, and give it to all directors",
            "sluice history",
            "sluice rollback 7 --dry-run",
            "sluice rollback 7 --all"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    OutputFormat output = OutputFormat.of(line);
    String word = line.matchedPositionalValue(0, (String) null);
    Long id = word != null && word.matches("\\d{1,18}") ? Long.valueOf(word) : null;
    var rollout = new RolloutCall(line, context);
    if (rollout.isRequested()) {
      return id != null
          ? rollout.restore(id)
          : rollout.rollback(word == null ? null : OptionParsers.path("rollback", word));
    }
    if (word != null && id == null) {
      throw CommandException.usage(
          "rollback: '" + word + "' is no ID of 'sluice history', and FILE needs --all");
    }
    boolean dryRun = line.hasMatchedOption("--dry-run");
    var files = new LocalDirectorFiles(context.runtime(), DaemonClient.to(context.runtime()));
    var rollback =
        new LocalRollback(files, context.terminal().user(), line.hasMatchedOption("--force"));
    ReloadAnswer answer = rollback.run(id, _ -> !dryRun);
    if (dryRun) {
      return ReloadCommand.printPreview(answer, output, context);
    }
    int status = ReloadCommand.printResult(answer, output, context);
    if (output != OutputFormat.JSON) {
      rollback
          .restored()
          .ifPresent(number ->
              ReloadCommand.adviseForOthers("sluice rollback " + number + " --all", context));
    }
    return status;
  }
}
