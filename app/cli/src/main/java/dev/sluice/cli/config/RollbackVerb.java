package dev.sluice.cli.config;

import dev.sluice.api.ExitCode;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.rollout.RolloutCall;
import dev.sluice.daemon.reload.ConfigurationPlace;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice rollback}: the configuration before the present one. */
public final class RollbackVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Ends a trial ('apply --confirm') and restores the previous configuration.",
            "Without a trial, it restores the previously active configuration file, even"
                + " after an edit in place, a reload or a restart. A second rollback undoes the"
                + " first.",
            "The replaced file is kept as FILE.previous.",
            "With --all, it undoes the last 'apply --all' on every director, includes too, with the"
                + " same checks and trial, except that a loss of clients does not stop it. Repeating it changes nothing more.")
        .footer(
            "", "Exit status 3: there is nothing to roll back to, or the trial of --all failed.");
    RolloutCall.declare(spec);
    spec.addOption(
        OptionSpec.builder("--force")
            .type(boolean.class)
            .description("with --all: as for 'apply --all'")
            .build());
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("0..1")
            .required(false)
            .paramLabel("FILE")
            .type(String.class)
            .description(
                "with --all on a machine that is no director: a file that names the directors")
            .build());
    Output.declare(spec);
  }

  @Override
  public int run(ParseResult line, Context context) {
    Output output = Output.of(line);
    String cluster = line.matchedPositionalValue(0, (String) null);
    var all = new RolloutCall(line, context);
    if (all.isWanted()) {
      return all.rollback(cluster == null ? null : RunSettings.path("rollback", cluster));
    }
    if (cluster != null || line.hasMatchedOption("--force")) {
      throw CommandException.usage("rollback: FILE and --force need --all");
    }
    ReloadAnswer ended =
        DaemonQuestion.ask(context.runtime(), new Request.Rollback(), ReloadAnswer.class);
    if (ended.result() != ReloadOutcome.NO_TRIAL) {
      return ReloadVerb.tell(ended, output, context);
    }
    var call = new ConfigurationCall(context, false);
    String file = call.configFile();
    var place = ConfigurationPlace.of(file);
    Path before = place.before(context.runtime());
    if (!Files.exists(before)) {
      Path replaced = place.previous();
      context
          .terminal()
          .complain(
              "no configuration is on trial, and no previous one is stored as "
                  + before
                  + ": nothing to roll back to"
                  + (Files.exists(replaced)
                      ? "; 'sluice diff " + replaced + "' compares with what was replaced last"
                      : ""));
      return ExitCode.NO;
    }
    String damage = ConfigurationPlace.damage(context.runtime(), before);
    if (damage != null) {
      throw CommandException.failed(
          damage + "; restore the configuration with 'sluice apply FILE'");
    }
    return ReloadVerb.tell(call.restore(before), output, context);
  }
}
