package dev.sluice.cli.handover;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.InterruptionNotice;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice switchover INSTANCE}, a planned move of one VRRP instance's VIPs to
 * another director; {@code --back} undoes it. The daemon checks that the peer is ready and performs
 * the move. This class sends the request and formats the response.
 */
public final class SwitchoverCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Moves the VIPs of one VRRP instance and its sync group to another director,"
                + " and waits until that director has them. To move all instances, use 'sluice"
                + " drain director'.",
            "The command first asks the other director through connection sync. It is"
                + " refused if that director is not ready, cannot forward, has no quorum, or"
                + " lacks a server that has connections here.",
            "Connections to a virtual_server continue. Connections that end on this"
                + " machine, such as those of a proxy, break. With track_program they are reset,"
                + " and the command prints their number.",
            "Afterwards the instance is drained on this director: it does not preempt,"
                + " whatever the priorities are, until you use --back or until no other director"
                + " is MASTER.")
        .footer(
            "If the command is refused, nothing changes, and the exit status is 3. It is also 3 if the"
                + " VIPs have moved, but IPVS has not copied their connections in time.");
    Declare.argument(spec, "INSTANCE", "1", "the name of a vrrp_instance or vrrp_sync_group");
    Declare.value(
        spec,
        "--to",
        "NODE",
        "proceed only if NODE (an address or host name) would become the master");
    Declare.flag(
        spec, "--back", "undo the switchover: this director preempts if its priority is higher");
    Declare.flag(
        spec,
        "--force",
        "proceed even if the other director is not ready or runs keepalived, and"
            + " report what breaks");
    Declare.flag(spec, "--dry-run", "only report whether it would succeed, and what would break");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Move the VIPs of the instance web to another director", "sluice switchover web"),
        new Example("Move them back", "sluice switchover web --back"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    String inverse =
        "switchover "
            + line.matchedPositionalValue(0, "")
            + (line.hasMatchedOption("--back") ? "" : " --back");
    return InterruptionNotice.unlessDryRun(line, context, inverse, () -> switchOver(line, context));
  }

  private static int switchOver(ParseResult line, Context context) {
    String instance = line.matchedPositionalValue(0, "");
    @Nullable String to = line.matchedOptionValue("--to", null);
    boolean back = line.hasMatchedOption("--back");
    if (back && to != null) {
      throw CommandException.usage("switchover: --to and --back exclude each other");
    }
    OutputFormat output = OutputFormat.of(line);
    SwitchoverAnswer answer =
        DaemonClient.request(
            context.runtime(),
            Request.Guarded.of(
                new Request.Switchover(
                    new SwitchoverOrder(
                        instance,
                        to,
                        back,
                        line.hasMatchedOption("--force"),
                        context.terminal().user())),
                line.hasMatchedOption("--dry-run"),
                null),
            SwitchoverAnswer.class);
    if (output == OutputFormat.JSON) {
      context.terminal().out().println(ApiJson.toJson(answer));
    } else if (exitStatus(answer) == ExitCode.OK) {
      context.terminal().out().println(text(answer, back));
    } else {
      context
          .terminal()
          .printError(text(answer.worded(context.terminal().wording()::command), back));
    }
    return exitStatus(answer);
  }

  private static int exitStatus(SwitchoverAnswer answer) {
    return switch (answer.result()) {
      case DONE, STAYS, POSSIBLE -> ExitCode.OK;
      case REFUSED, INCOMPLETE -> ExitCode.NO;
      default -> ExitCode.FAILED;
    };
  }

  /**
   * Formats the response: one line for the outcome, and a second line for the connections that
   * break, if there are any.
   */
  static String text(SwitchoverAnswer answer, boolean back) {
    return outcome(answer, back)
        + (answer.connections() == null ? "" : "\n" + answer.connections());
  }

  private static String outcome(SwitchoverAnswer answer, boolean back) {
    String names = String.join(", ", answer.instances());
    Double took = answer.tookMs();
    return switch (answer.result()) {
      case DONE ->
          (back ? "this director" : String.valueOf(answer.master()))
              + " is MASTER of "
              + names
              + (took == null ? "" : String.format(Locale.ROOT, " after %.0f ms", took))
              + (back
                  ? ""
                  : "; this director stays drained for it until 'sluice switchover "
                      + answer.instances().getFirst()
                      + " --back'");
      case INCOMPLETE -> names + " has moved, but " + answer.reason();
      case POSSIBLE ->
          names
              + (back ? " would no longer be drained here" : " would move")
              + (answer.successor() == null ? "" : " to " + answer.successor());
      case STAYS -> names + " is no longer drained here; " + answer.reason();
      case REFUSED -> "no switchover of " + names + ": " + answer.reason();
      default -> names + ": " + answer.reason();
    };
  }
}
