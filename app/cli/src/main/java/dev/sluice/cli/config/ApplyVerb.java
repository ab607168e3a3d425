package dev.sluice.cli.config;

import dev.sluice.api.ExitCode;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.rollout.AgentProcess;
import dev.sluice.cli.rollout.RolloutCall;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice apply FILE [--confirm 60s]}: another configuration, with a way back. */
public final class ApplyVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Activates FILE and installs it as the daemon's configuration file. The"
                + " previous file is kept next to it, and 'sluice rollback' restores it.",
            "With --confirm, FILE is only activated on trial: after that time the previous"
                + " configuration returns, unless you repeat the command without --confirm. A"
                + " change that locks you out therefore undoes itself. A reload or restart also"
                + " ends the trial.",
            "With --all, FILE and its includes go to every director of its cluster block. Each"
                + " checks it; then the backups and at last the master try it. If a new or changed"
                + " server fails its check, a critical problem appears, or a service loses most of its"
                + " clients, all roll back. Services with too little traffic are listed as not verified.")
        .footer(
            "",
            "Exit status 1: the file was refused, and the previous configuration stays"
                + " active.",
            "With --all, 3: the trial failed and was rolled back.");
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("0..1")
            .paramLabel("FILE")
            .type(String.class)
            .description(
                "a keepalived.conf; without --all, its includes are relative to the current file")
            .build());
    spec.addOption(
        OptionSpec.builder("--confirm")
            .paramLabel("TIME")
            .type(String.class)
            .description("activate on trial for this long, such as 60s")
            .build());
    spec.addOption(
        OptionSpec.builder("--force")
            .type(boolean.class)
            .description(
                "apply even if an error removes something that runs, or nothing would remain;"
                    + " with --all also past edits by hand and failed trials, and without"
                    + " unreachable directors, for which --skip is safer")
            .build());
    spec.addOption(
        OptionSpec.builder("--from")
            .paramLabel("NAME")
            .type(String.class)
            .description(
                "instead of FILE: fetch the active files of this director through ssh, and apply"
                    + " them as --all does; for a director that has missed a change")
            .build());
    RolloutCall.declare(spec);
    RolloutCall.declareClientOptions(spec);
    spec.addOption(OptionSpec.builder("--agent").type(boolean.class).hidden(true).build());
    Output.declare(spec);
  }

  @Override
  public int run(ParseResult line, Context context) {
    if (line.hasMatchedOption("--agent")) {
      return AgentProcess.run(context);
    }
    Output output = Output.of(line);
    boolean force = line.hasMatchedOption("--force");
    String peer = line.matchedOptionValue("--from", (String) null);
    if (line.hasMatchedPositional(0) == (peer != null)) {
      throw CommandException.usage("apply: expected either FILE or --from NAME");
    }
    String confirm = line.matchedOptionValue("--confirm", (String) null);
    var all = new RolloutCall(line, context);
    if (all.isWanted()) {
      if (confirm != null) {
        throw CommandException.usage(
            "apply: "
                + (peer == null ? "--all" : "--from")
                + " runs and confirms its own trial; leave --confirm out");
      }
      return peer == null ? all.apply(file(line)) : all.catchUp(peer);
    }
    Path file = file(line);
    var call = new ConfigurationCall(context, force);
    if (confirm == null) {
      return ReloadVerb.tell(call.keep(file), output, context);
    }
    Duration time = Duration.ofNanos(DurationParser.nanos("apply: --confirm", confirm));
    if (time.toSeconds() < 1) {
      throw CommandException.usage("apply: --confirm '" + confirm + "': expected a second or more");
    }
    ReloadAnswer answer = call.run(file, time);
    if (output == Output.JSON || !answer.inForce()) {
      return ReloadVerb.tell(answer, output, context);
    }
    Instant end = Instant.now().plus(time).truncatedTo(ChronoUnit.SECONDS);
    context
        .terminal()
        .out()
        .println(
            ReloadVerb.success(answer, output == Output.WIDE)
                + "\non trial until "
                + end
                + ", then the previous configuration returns; to keep it: sluice apply "
                + file);
    return ExitCode.OK;
  }

  private static Path file(ParseResult line) {
    return RunSettings.path("apply", line.matchedPositionalValue(0, ""));
  }
}
