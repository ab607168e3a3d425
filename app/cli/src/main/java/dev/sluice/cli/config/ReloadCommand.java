package dev.sluice.cli.config;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.daemon.history.ChangeNote;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Wording;
import java.io.PrintStream;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice reload}, which makes the local daemon read its configuration file again,
 * and prints what has changed. {@link ApplyCommand} and {@link RollbackCommand} print their results
 * with the static methods of this class.
 */
public final class ReloadCommand implements Subcommand {
  private static final int MAX_FAULTS_SHOWN = 5;

  static final String NEW_ERROR = "new error: ";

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
    Declare.flag(
        spec,
        "--force",
        "apply the file even if an error in it would remove a running instance, service"
            + " or server, if nothing would be left running, or if a cluster's file has a new error");
    Declare.flag(spec, "--dry-run", "only report whether the daemon would accept the file");
    OutputFormat.declare(spec);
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
    OutputFormat output = OutputFormat.of(line);
    var request = new Request.Reload(line.hasMatchedOption("--force"));
    if (line.hasMatchedOption("--dry-run")) {
      var dryRun = Request.Guarded.of(request, true, null);
      return printPreview(
          DaemonClient.request(context.runtime(), dryRun, ReloadAnswer.class), output, context);
    }
    ReloadAnswer answer =
        ChangeNote.during(
            context.runtime(),
            ChangeNote.by(context.terminal().user()),
            () -> DaemonClient.request(context.runtime(), request, ReloadAnswer.class));
    return printResult(answer, output, context);
  }

  /** Prints the daemon's response to a dry run, and returns the exit status. */
  static int printPreview(ReloadAnswer answer, OutputFormat output, Context context) {
    boolean possible = answer.result() == ReloadOutcome.POSSIBLE;
    PrintStream out = context.terminal().out();
    if (output == OutputFormat.JSON) {
      out.println(ApiJson.toJson(answer));
    } else if (possible) {
      // The difference is all that a rollback's operator knows about its files.
      List<String> changes = answer.changes();
      boolean list = !changes.isEmpty() && (output == OutputFormat.WIDE || answer.active() != null);
      out.println(
          answer.configFile()
              + " would be accepted:"
              + (list ? lines(changes, changes.size()) : " " + ReloadAnswer.summarize(changes))
              + newErrors(answer)
              + (answer.active() == null ? "" : "\nafterwards, " + answer.active()));
    } else {
      printNewErrors(answer, context);
      throw CommandException.failed(
          answer.configFile().isEmpty()
              ? failureMessage(answer, context)
              : answer.configFile() + " would be refused: " + reason(answer, context));
    }
    return possible ? ExitCode.OK : ExitCode.FAILED;
  }

  /** Prints the daemon's response and returns the exit status. */
  static int printResult(ReloadAnswer answer, OutputFormat output, Context context) {
    if (output == OutputFormat.JSON) {
      context.terminal().out().println(ApiJson.toJson(answer));
      return answer.isApplied() ? ExitCode.OK : ExitCode.FAILED;
    }
    if (!answer.isApplied()) {
      printNewErrors(answer, context);
      throw CommandException.failed(failureMessage(answer, context));
    }
    context.terminal().out().println(successMessage(answer, output == OutputFormat.WIDE));
    if (answer.active() != null) {
      context.terminal().out().println(answer.active());
    } else if (!answer.changes().isEmpty()) {
      adviseForOthers("sluice apply " + answer.configFile() + " --all", context);
    }
    return ExitCode.OK;
  }

  /** Prints the command that gives the other directors this director's change, if there are any. */
  static void adviseForOthers(String command, Context context) {
    if (hasOtherDirectors(context)) {
      String advice = context.terminal().wording().command(command);
      context.terminal().err().println("only this director was changed; for the others: " + advice);
    }
  }

  private static boolean hasOtherDirectors(Context context) {
    try {
      return DaemonClient.request(context.runtime(), new Request.ListFiles(), RunningFiles.class)
              .members()
              .size()
          > 1;
    } catch (CommandException _) {
      return false; // The reload has succeeded, and only the advice is lost.
    }
  }

  /**
   * Returns the message for an accepted file: a summary line, followed by the faults that keep
   * parts of the file from running.
   *
   * @param all whether to list every change and every fault, and not only the first few
   */
  public static String successMessage(ReloadAnswer answer, boolean all) {
    List<String> changes = answer.changes();
    boolean list = all && !changes.isEmpty();
    int complaints = answer.complaints();
    int errors = answer.errors();
    return "generation "
        + answer.generation()
        + " of "
        + answer.configFile()
        + " is active: "
        + (list ? Wording.count(changes.size(), "change") : ReloadAnswer.summarize(changes))
        + (complaints == 0
            ? ""
            : "; "
                + Wording.count(complaints, "complaint")
                + (errors == 0 ? "" : " (" + Wording.count(errors, "error") + ")")
                + ", see 'sluice check "
                + answer.configFile()
                + "'")
        + (list ? lines(changes, changes.size()) : "")
        + newErrors(answer)
        + faults(
            answer.fileFaults().stream()
                .filter(fault -> !answer.newErrors().contains(fault))
                .toList(),
            all ? Integer.MAX_VALUE : MAX_FAULTS_SHOWN);
  }

  private static String newErrors(ReloadAnswer answer) {
    return lines(answer.newErrors().stream().map(NEW_ERROR::concat).toList(), Integer.MAX_VALUE);
  }

  private static void printNewErrors(ReloadAnswer answer, Context context) {
    answer.newErrors().forEach(error -> context.terminal().err().println(NEW_ERROR + error));
  }

  private static String lines(List<String> all, int maxLines) {
    return all.stream().limit(maxLines).map(f -> "\n  " + f).collect(Collectors.joining());
  }

  private static String faults(List<String> all, int maxLines) {
    int more = all.size() - maxLines;
    return lines(all, maxLines)
        + (more > 0 ? "\n  and " + more + " more, see 'sluice status'" : "");
  }

  /** Returns the one-line message for a file that was refused or only partly applied. */
  static String failureMessage(ReloadAnswer answer, Context context) {
    if (answer.result() == ReloadOutcome.REFUSED) {
      return (answer.configFile().isEmpty()
              ? "nothing to reload, generation "
              : answer.configFile() + " was refused, generation ")
          + answer.generation()
          + " stays active: "
          + reason(answer, context);
    }
    return answer.configFile()
        + " could only be applied in part: "
        + reason(answer, context)
        + "; 'sluice status' shows what is running";
  }

  private static String reason(ReloadAnswer answer, Context context) {
    Advice reason = Advice.received(String.valueOf(answer.reason()), answer.reasonParts());
    return context.terminal().wording().text(reason);
  }
}
