package dev.sluice.cli.config;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import dev.sluice.daemon.process.DaemonSignal;
import java.io.PrintStream;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice reload}. */
public final class ReloadVerb implements Verb {
  private static final int FAULTS_SHOWN = 5;

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Makes the daemon on this director read its configuration file again, as SIGHUP"
                + " does. The command waits until the file is active, and prints what has"
                + " changed. Unchanged parts keep running undisturbed.",
            "To change all directors of a cluster block, use 'sluice apply FILE --all'"
                + " instead.")
        .footer(
            "The exit status is 1 if the file was refused. The previous configuration then"
                + " stays active.");
    spec.addOption(
        OptionSpec.builder("--force")
            .type(boolean.class)
            .description(
                "apply the file even if an error in it would remove a running instance, service"
                    + " or server, or if nothing would be left running")
            .build());
    spec.addOption(
        OptionSpec.builder("--dry-run")
            .type(boolean.class)
            .description("only report whether the daemon would accept the file")
            .build());
    Output.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Test whether the daemon would accept its edited file, and then activate the" + " file",
            "sluice reload --dry-run",
            "sluice reload"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    Output output = Output.of(line);
    var request = new Request.Reload(line.hasMatchedOption("--force"));
    if (line.hasMatchedOption("--dry-run")) {
      return dryRun(request, output, context);
    }
    String text =
        DaemonQuestion.ask(
            context.runtime(), d -> DaemonQuestion.order(d, request, DaemonSignal.HUP));
    ReloadAnswer answer = Api.from(ReloadAnswer.class, text);
    return tell(answer, output, context);
  }

  private static int dryRun(Request.Reload reload, Output output, Context context) {
    ReloadAnswer answer =
        DaemonQuestion.ask(
            context.runtime(),
            daemon -> {
              // Daemons that ignore dry_run, and would reload, refuse this younger request.
              var _ = daemon.ask(new Request.ListFiles());
              return daemon.ask(Request.Guarded.of(reload, true, null), ReloadAnswer.class);
            });
    boolean possible = answer.result() == ReloadOutcome.POSSIBLE;
    PrintStream out = context.terminal().out();
    if (output == Output.JSON) {
      out.println(Api.toJson(answer));
    } else if (possible) {
      out.println(
          answer.configFile() + " would be accepted: " + ReloadAnswer.words(answer.changes()));
    } else {
      throw CommandException.failed(
          answer.configFile().isEmpty()
              ? complaint(answer)
              : answer.configFile() + " would be refused: " + answer.reason());
    }
    return possible ? ExitCode.OK : ExitCode.FAILED;
  }

  /** Prints the answer; the exit status. */
  static int tell(ReloadAnswer answer, Output output, Context context) {
    if (output == Output.JSON) {
      context.terminal().out().println(Api.toJson(answer));
      return answer.inForce() ? ExitCode.OK : ExitCode.FAILED;
    }
    if (!answer.inForce()) {
      throw CommandException.failed(complaint(answer));
    }
    context.terminal().out().println(success(answer, output == Output.WIDE));
    if (!answer.changes().isEmpty() && hasOtherDirectors(context)) {
      context
          .terminal()
          .err()
          .println(
              "only this director was changed; for the others: sluice apply "
                  + answer.configFile()
                  + " --all");
    }
    return ExitCode.OK;
  }

  private static boolean hasOtherDirectors(Context context) {
    try {
      return DaemonQuestion.ask(context.runtime(), new Request.ListFiles(), RunningFiles.class)
              .members()
              .size()
          > 1;
    } catch (CommandException _) {
      return false; // An older daemon knows neither this request nor the cluster block.
    }
  }

  /**
   * A line, and below it what the file has and does not run.
   *
   * @param all every change and every fault, a line each, and not only the first ones
   */
  public static String success(ReloadAnswer answer, boolean all) {
    List<String> changes = answer.changes();
    boolean list = all && !changes.isEmpty();
    int complaints = answer.complaints();
    int errors = answer.errors();
    return "generation "
        + answer.generation()
        + " of "
        + answer.configFile()
        + " is active: "
        + (list ? count(changes.size()) : ReloadAnswer.words(changes))
        + (complaints == 0
            ? ""
            : "; "
                + complaints
                + (complaints == 1 ? " complaint" : " complaints")
                + (errors == 0 ? "" : " (" + errors + (errors == 1 ? " error)" : " errors)"))
                + ", see 'sluice check "
                + answer.configFile()
                + "'")
        + (list ? lines(changes, changes.size()) : "")
        + faults(answer.fileFaults(), all ? Integer.MAX_VALUE : FAULTS_SHOWN);
  }

  private static String count(int changes) {
    return changes == 1 ? "1 change" : changes + " changes";
  }

  private static String lines(List<String> all, int most) {
    return all.stream().limit(most).map(f -> "\n  " + f).collect(Collectors.joining());
  }

  private static String faults(List<String> all, int most) {
    int more = all.size() - most;
    return lines(all, most) + (more > 0 ? "\n  and " + more + " more, see 'sluice status'" : "");
  }

  /** One line. */
  static String complaint(ReloadAnswer answer) {
    if (answer.result() == ReloadOutcome.REFUSED) {
      return (answer.configFile().isEmpty()
              ? "nothing to reload, generation "
              : answer.configFile() + " was refused, generation ")
          + answer.generation()
          + " stays active: "
          + answer.reason();
    }
    return answer.configFile()
        + " could only be applied in part: "
        + answer.reason()
        + "; 'sluice status' shows what is running";
  }
}
