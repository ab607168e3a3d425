package dev.sluice.cli.config;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.ProcessCommandLine;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.rollout.RolloutAgentProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice apply FILE}, which activates a new configuration file and keeps the
 * previous one for a rollback.
 *
 * <p>{@link ConfigurationInstaller} changes the local daemon. With {@code --confirm 60s} the file
 * runs only on trial: the daemon reverts it when that time is up. With {@code --all} or {@code
 * --from}, {@link RolloutCall} changes all directors of the cluster. The hidden option {@code
 * --agent} starts the process that such a rollout runs on each director.
 */
public final class ApplyCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Activates FILE and installs it as the daemon's configuration file. The"
                + " previous file is kept next to it, and 'sluice rollback' restores it.",
            "With --all, FILE and its included files are copied to every director of its"
                + " cluster block. Each director checks the files, and refuses them if they would turn"
                + " away most of a service's recent clients. Then they are activated on"
                + " trial, first on the backups and last on the master. All directors roll back"
                + " if a new or changed server fails its health check, if a critical problem"
                + " appears, or if a service loses most of its clients. Changed services with too little"
                + " traffic are listed as not verified.",
            "With --confirm, FILE is only activated on trial. After the given time the"
                + " previous configuration returns, unless you repeat the command without"
                + " --confirm. A change that locks you out therefore undoes itself. A reload or"
                + " restart also ends the trial.")
        .footer(
            "The exit status is 1 if the file was refused. The previous configuration then"
                + " stays active. With --all, the exit status is 3 if the trial failed and was"
                + " rolled back.");
    Declare.argument(
        spec,
        "FILE",
        "0..1",
        "the new configuration file; without --all, its include paths are relative to"
            + " the daemon's current file");
    Declare.value(spec, "--confirm", "TIME", "activate on trial for this long, such as 60s");
    Declare.flag(
        spec,
        "--force",
        "apply the file even if an error in it would remove a running instance, service"
            + " or server, if nothing would be left running, or if a cluster's file has a new error; with --all, also overwrite"
            + " manual edits, ignore a failed trial, and leave out unreachable directors"
            + " (--skip is safer for that)");
    Declare.value(
        spec,
        "--from",
        "NAME",
        "instead of FILE: fetch the active files from director NAME through ssh, and"
            + " apply them as --all does; use it on a director that has missed a change");
    RolloutCall.declare(spec, /* hasLocalDryRun= */ false);
    RolloutCall.declareClientOptions(spec, RolloutCall.WITH_ALL);
    RolloutCall.declareFileOptions(spec, RolloutCall.WITH_ALL);
    spec.addOption(OptionSpec.builder("--agent").type(boolean.class).hidden(true).build());
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Activate a file on all directors of its cluster block",
            "sluice apply sluice.conf --all"),
        new Example(
            "Only show what would change on each director",
            "sluice apply sluice.conf --all --dry-run"),
        new Example(
            "Try a file on this director for one minute, and then keep it",
            "sluice apply sluice.conf --confirm 60s",
            "sluice apply sluice.conf"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    if (line.hasMatchedOption("--agent")) {
      return RolloutAgentProcess.run(
          context.runtime(),
          DaemonClient.to(context.runtime()),
          ProcessCommandLine.withoutArguments(),
          context.terminal().raw());
    }
    OutputFormat output = OutputFormat.of(line);
    boolean force = line.hasMatchedOption("--force");
    String peer = line.matchedOptionValue("--from", (String) null);
    if (line.hasMatchedPositional(0) == (peer != null)) {
      throw CommandException.usage("apply: expected either FILE or --from NAME");
    }
    String confirm = line.matchedOptionValue("--confirm", (String) null);
    var rollout = new RolloutCall(line, context);
    if (rollout.isRequested()) {
      if (confirm != null) {
        throw CommandException.usage(
            "apply: "
                + (peer == null ? "--all" : "--from")
                + " runs and confirms its own trial; leave --confirm out");
      }
      return peer == null ? rollout.apply(file(line)) : rollout.catchUp(peer);
    }
    if (line.hasMatchedOption("--dry-run")) {
      throw CommandException.usage(
          "--dry-run needs --all; 'sluice diff FILE' shows what a file would change here");
    }
    Path file = file(line);
    boolean mayUndo = force || line.hasMatchedOption("--allow-undo");
    if (confirm == null) {
      try (var call = new ConfigurationInstaller(context, file)) {
        return ReloadCommand.printResult(call.install(force, mayUndo), output, context);
      }
    }
    Duration time = Duration.ofNanos(DurationParser.nanos("apply: --confirm", confirm));
    if (time.toSeconds() < 1) {
      throw CommandException.usage("apply: --confirm '" + confirm + "': expected a second or more");
    }
    ReloadAnswer answer;
    try (var call = new ConfigurationInstaller(context, file)) {
      answer = call.startTrial(time, force, mayUndo);
    }
    if (output == OutputFormat.JSON || !answer.isApplied()) {
      return ReloadCommand.printResult(answer, output, context);
    }
    Instant end = Instant.now().plus(time).truncatedTo(ChronoUnit.SECONDS);
    context
        .terminal()
        .out()
        .println(
            ReloadCommand.successMessage(answer, output == OutputFormat.WIDE)
                + "\non trial until "
                + end
                + ", then the previous configuration returns; "
                + "to keep it: "
                + context.terminal().wording().command("sluice apply " + file)
                + (line.hasMatchedOption("--allow-undo") ? " --allow-undo" : ""));
    return ExitCode.OK;
  }

  private static Path file(ParseResult line) {
    return OptionParsers.path("apply", line.matchedPositionalValue(0, ""));
  }
}
