package dev.sluice.cli.change;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.command.InterruptionNotice;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.handover.DirectorDrainCall;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice undrain server|service|director|machine|site [NAME] [--wait]}, which
 * ends a drain or a maintenance. It is the inverse of {@link DrainCommand}, and delegates to the
 * same classes.
 */
public final class UndrainCommand implements Subcommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(2);

  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declareWithDirector(
        spec,
        "'undrain server NAME' ends the drain or maintenance of a real server. 'undrain"
            + " service NAME' does so for all servers of a service.",
        "'undrain director' ends 'drain director'. This director takes back the VIPs"
            + " for which it has the highest priority. The command is refused if the director"
            + " is not drained, or if connections would break.",
        "'undrain machine' ends 'drain machine'. It waits until this machine's server"
            + " has passed its health checks, and then undrains the director.",
        "'undrain site NAME' lets all directors of that site serve clients again.");
    Declare.flag(
        spec,
        "--wait",
        "wait until the server has passed its checks and gets clients; the exit status"
            + " is 3 if the deadline comes first");
    Declare.value(
        spec, "--deadline", "TIME", "the timeout of --wait, or of 'undrain machine' (default: 2m)");
    RemoteDrainCall.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Put a server back into service, and wait until it gets clients",
            "sluice undrain server 192.0.2.21 --wait"),
        new Example("Let this director take its VIPs back", "sluice undrain director"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    String inverse = "drain " + ServiceChangeCall.objectArguments(line);
    return InterruptionNotice.unlessDryRun(
        line,
        context,
        inverse + RemoteDrainCall.loginOptions(line, context),
        () ->
            RemoteDrainCall.run("undrain", line, context).orElseGet(() -> undrain(line, context)));
  }

  private static int undrain(ParseResult line, Context context) {
    if (HostDrainCall.isRequested(line)) {
      return new HostDrainCall("undrain", line, context).undrain(deadlineNanos(line));
    }
    if (DirectorDrainCall.isRequested(
        "undrain", line, context, "--service", "--deadline", ServiceChangeCall.LOCAL)) {
      return DirectorDrainCall.send(
          line, context, /* undrain= */ true, /* waits= */ true, /* nanos= */ null);
    }
    var call = new ServiceChangeCall("undrain", line);
    call.requireName();
    boolean waits = line.hasMatchedOption("--wait");
    if (line.hasMatchedOption("--deadline") && !waits) {
      throw CommandException.usage("undrain: --deadline needs --wait");
    }
    long nanos = deadlineNanos(line);
    int code =
        call.send(
            context,
            ServiceChange.of(ServiceChange.Operation.UNDRAIN, call.service(), call.real()));
    if (code != ExitCode.OK || call.dryRun() || !waits) {
      return code;
    }
    return ServerWaitCall.await(ServerWait.Until.UP, call, context, nanos);
  }

  private static long deadlineNanos(ParseResult line) {
    String deadline = line.matchedOptionValue("--deadline", (String) null);
    return deadline == null
        ? DEFAULT_TIMEOUT.toNanos()
        : DurationParser.nanos("undrain: --deadline", deadline);
  }
}
