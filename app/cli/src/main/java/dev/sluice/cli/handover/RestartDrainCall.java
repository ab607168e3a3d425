package dev.sluice.cli.handover;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.RestartDrain;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.FloatingReport;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.TrackerKind;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice drain director --until-restart}, which package upgrades run before they
 * replace the daemon. It hands the VIPs to a peer, unless that would be riskier for clients than a
 * restart in place. It also stores a file that makes the next daemon end the drain.
 *
 * <p>The running daemon may be of the previous release, so this class makes the decisions itself,
 * and uses only requests that 0.4.0 understands.
 */
public final class RestartDrainCall {
  public static final String OPTION = "--until-restart";

  /**
   * How long to wait after the handover. During this time the daemon still passes on the
   * connections of clients that missed the first gratuitous ARP.
   */
  private static final long SETTLE_TIME_NANOS = 7_000_000_000L;

  private static final long POLL_INTERVAL_NANOS = 500_000_000L;

  private RestartDrainCall() {}

  /** Hands the addresses over, and returns when the daemon can be killed. */
  public static int run(ParseResult line, Subcommand.Context context) {
    if (!line.matchedPositionalValue(0, "").equals(DirectorDrainCall.KIND)) {
      throw CommandException.usage("drain: " + OPTION + " is for a director");
    }
    for (String option : List.of(DirectorDrainCall.FORCE, "--dry-run", "--deadline")) {
      if (line.hasMatchedOption(option)) {
        throw CommandException.usage("drain: " + OPTION + " cannot be combined with " + option);
      }
    }
    OutputFormat output = OutputFormat.of(line);
    DirectorAnswer answer = drain(context);
    int status = DirectorDrainCall.exitStatus(answer);
    String text =
        DirectorDrainCall.formatResponse(
            answer.worded(context.terminal().wording()::command),
            false,
            "its daemon has restarted");
    if (output == OutputFormat.JSON) {
      context.terminal().out().println(ApiJson.toJson(answer));
    } else if (status == ExitCode.OK) {
      context.terminal().out().println(text);
    } else {
      context.terminal().printError(text);
    }
    return status;
  }

  private static DirectorAnswer drain(Subcommand.Context context) {
    StatusReport before = status(context);
    var drain = new RestartDrain(activeInstances(before, true), activeInstances(before, false));
    if (before.announce() == null
        ? drain.masters().isEmpty()
            && before.vrrp().stream().noneMatch(RestartDrainCall::mayPreempt)
        : before.announce().drainedSince() != null) {
      return DirectorAnswer.of(MoveResult.STAYS, "there is no address to hand over");
    }
    String risk = handoverRisk(before, drain.masters(), context);
    if (risk != null) {
      return DirectorAnswer.of(MoveResult.REFUSED, risk);
    }
    Path file = context.runtime().untilRestart();
    if (!Files.isWritable(file.resolveSibling("."))) {
      throw CommandException.failed("drain: cannot write " + file + ": run this as root");
    }
    var command = DirectorOrder.drain(context.terminal().user());
    DirectorAnswer dryRun =
        DirectorDrainCall.request(context, new Request.Director(command.asDryRun()));
    if (dryRun.result() == MoveResult.REFUSED) {
      return dryRun;
    }
    DirectorAnswer answer = null;
    try {
      answer = DirectorDrainCall.request(context, new Request.Director(command));
    } finally {
      // The daemon may have carried out the command even though its response was lost.
      if (answer == null || answer.result() != MoveResult.REFUSED) {
        store(drain, file);
      }
    }
    return answer.result() == MoveResult.DONE && !successorKeepsVips(context)
        ? DirectorAnswer.of(
            MoveResult.NOBODY,
            "the VIPs have moved back to this director: 'sluice status' says why")
        : answer;
  }

  /**
   * Returns whether the instance is a backup that could become MASTER just before the daemon is
   * killed.
   */
  private static boolean mayPreempt(VrrpReport instance) {
    return instance.state() == InstanceState.BACKUP
        && instance.standsBackSince() == null
        && instance.preempt()
        && instance.masterPriority() > 0
        && instance.effectivePriority() > instance.masterPriority();
  }

  /**
   * Returns why a handover could break connections that a restart in place would keep, or null if
   * there is no such risk.
   */
  private static @Nullable String handoverRisk(
      StatusReport report, Set<String> masters, Subcommand.Context context) {
    if (report.plane().kind() == PlaneType.NONE && !report.plane().failed()) {
      return "this director forwards nothing, and connections that end here cannot be handed over";
    }
    if (report.vrrp().stream()
        .filter(instance -> masters.contains(instance.name()))
        .flatMap(instance -> instance.trackers().stream())
        .anyMatch(tracker -> tracker.kind() == TrackerKind.PROGRAM)) {
      return "the connections of a tracked program end here, and cannot be handed over";
    }
    if (report.floatingAddresses().stream().noneMatch(one -> masters.contains(one.instance()))) {
      return null;
    }
    if (report.plane().kind() == PlaneType.IPVS) {
      return "IPVS may drop packets until the provider has moved the floating address";
    }
    String bound =
        boundConnections(
            DaemonClient.request(context.runtime(), new Request.Status(), StatusReport.class));
    if (bound != null) {
      return bound + ", so its connections would break when the floating address moves";
    }
    // A backup checks its API token, but its report has only the worst problems.
    return report.peers().stream()
        .filter(peer -> peer.state() == null || !Objects.equals(peer.state().troubleCount(), 0))
        .map(peer ->
            peer.address()
                + " may be unable to take the floating address: see 'sluice status' there")
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns what ties connections to this host, so that they would break when a cloud provider
   * moves the floating address. Returns null if nothing does.
   */
  private static @Nullable String boundConnections(StatusReport report) {
    List<FloatingReport> floating = report.floatingAddresses();
    if (floating.stream()
        .anyMatch(
            one -> "aws_elastic".equals(one.provider()) || "digitalocean".equals(one.provider()))) {
      return "the cloud translates the floating address to this director's own address";
    }
    return report.services().stream()
        .flatMap(service -> Stream.ofNullable(service.localAddresses()))
        .flatMap(List::stream)
        .filter(local -> floating.stream().noneMatch(one -> one.address().equals(local)))
        .map(local -> "the local address " + local + " has no floating_address block")
        .findFirst()
        .orElse(null);
  }

  /**
   * Polls for the settle time, and returns whether the new master has kept the VIPs, so that this
   * director has not become MASTER again.
   */
  private static boolean successorKeepsVips(Subcommand.Context context) {
    long end = System.nanoTime() + SETTLE_TIME_NANOS;
    while (end - System.nanoTime() > 0) {
      LockSupport.parkNanos(POLL_INTERVAL_NANOS);
      if (!activeInstances(status(context), true).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  private static StatusReport status(Subcommand.Context context) {
    return DaemonClient.request(
        context.runtime(), Request.Status.withoutServices(), StatusReport.class);
  }

  /**
   * Returns the names of the instances that are in state MASTER if {@code master} is true, or in
   * any other state if it is false. Instances on standby, which an earlier handover keeps from
   * preempting, are omitted.
   */
  private static Set<String> activeInstances(StatusReport report, boolean master) {
    return report.vrrp().stream()
        .filter(i -> i.standsBackSince() == null && (i.state() == InstanceState.MASTER) == master)
        .map(VrrpReport::name)
        .collect(Collectors.toSet());
  }

  private static void store(RestartDrain drain, Path file) {
    try {
      drain.store(file);
    } catch (IOException e) {
      throw CommandException.failed(
          "drain: cannot write "
              + file
              + ": "
              + FileError.reason(e)
              + "; run 'sluice undrain director' after the restart");
    }
  }
}
