package dev.sluice.cli.handover;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.RestartDrain;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.FloatingReport;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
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
 * {@code sluice drain director --until-restart}, which packages run before they replace the daemon.
 * It asks only what released daemons understand.
 */
public final class RestartDrainCall {
  public static final String OPTION = "--until-restart";

  /** The daemon still passes on the connections of clients that missed the first gratuitous ARP. */
  private static final long STRAGGLERS_NANOS = 7_000_000_000L;

  private static final long PERIOD_NANOS = 500_000_000L;

  private RestartDrainCall() {}

  /** Hands the addresses over, and returns when the daemon can be killed. */
  public static int run(ParseResult line, Verb.Context context) {
    if (!line.matchedPositionalValue(0, "").equals(DirectorCall.KIND)) {
      throw CommandException.usage("drain: " + OPTION + " is for a director");
    }
    for (String option : List.of(DirectorCall.FORCE, "--dry-run", "--deadline")) {
      if (line.hasMatchedOption(option)) {
        throw CommandException.usage("drain: " + OPTION + " cannot be combined with " + option);
      }
    }
    Output output = Output.of(line);
    DirectorAnswer answer = drain(context);
    int status = DirectorCall.status(answer);
    String text = DirectorCall.lines(answer, false, "its daemon has restarted");
    if (output == Output.JSON) {
      context.terminal().out().println(Api.toJson(answer));
    } else if (status == ExitCode.OK) {
      context.terminal().out().println(text);
    } else {
      context.terminal().complain(text);
    }
    return status;
  }

  private static DirectorAnswer drain(Verb.Context context) {
    StatusReport before = status(context);
    var drain = new RestartDrain(active(before, true), active(before, false));
    if (before.announce() == null
        ? drain.masters().isEmpty()
            && before.vrrp().stream().noneMatch(RestartDrainCall::mayPreempt)
        : before.announce().drainedSince() != null) {
      return DirectorAnswer.of(MoveResult.STAYS, "there is no address to hand over");
    }
    String harm = harm(before, drain.masters(), context);
    if (harm != null) {
      return DirectorAnswer.of(MoveResult.REFUSED, harm);
    }
    Path file = context.runtime().untilRestart();
    if (!Files.isWritable(file.resolveSibling("."))) {
      throw CommandException.failed("drain: cannot write " + file + ": run this as root");
    }
    var order = DirectorOrder.drain(context.terminal().user());
    DirectorAnswer answer =
        refusal(DirectorCall.ask(context, new Request.Director(order.asDryRun())));
    if (answer != null) {
      return answer;
    }
    try {
      answer = DirectorCall.ask(context, new Request.Director(order));
    } finally {
      // The daemon may have carried out an order that it did not answer.
      if (answer == null || answer.result() != MoveResult.REFUSED) {
        store(drain, file);
      }
    }
    return answer.result() == MoveResult.DONE && !staysAway(context)
        ? DirectorAnswer.of(
            MoveResult.NOBODY,
            "the VIPs have moved back to this director: 'sluice status' says why")
        : answer;
  }

  /** Such a backup could become MASTER just before it is killed. */
  private static boolean mayPreempt(VrrpReport instance) {
    return instance.state() == InstanceState.BACKUP
        && instance.standsBackSince() == null
        && instance.preempt()
        && instance.masterPriority() > 0
        && instance.effectivePriority() > instance.masterPriority();
  }

  /** Why a handover may fail clients that a restart in place keeps; null: it does not. */
  private static @Nullable String harm(
      StatusReport report, Set<String> masters, Verb.Context context) {
    if (report.plane().kind() == PlaneType.NONE && !report.plane().failed()) {
      return "this director forwards nothing, and connections that end here cannot be handed over";
    }
    if (report.floatingAddresses().stream().noneMatch(one -> masters.contains(one.instance()))) {
      return null;
    }
    if (report.plane().kind() == PlaneType.IPVS) {
      return "IPVS may drop packets until the provider has moved the floating address";
    }
    String bound =
        boundConnections(
            DaemonQuestion.ask(context.runtime(), new Request.Status(), StatusReport.class));
    if (bound != null) {
      return bound + ", so its connections would break when the floating address moves";
    }
    // A backup checks its API token, but older daemons report the result only as text.
    return report.peers().stream()
        .filter(peer -> peer.state() == null || !Objects.equals(peer.state().troubleCount(), 0))
        .map(peer ->
            peer.address()
                + " may be unable to take the floating address: see 'sluice status' there")
        .findFirst()
        .orElse(null);
  }

  /** What ties connections to this machine in a cloud; null: nothing. */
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

  /** Whether the successor keeps the addresses until the last clients have followed them. */
  private static boolean staysAway(Verb.Context context) {
    long end = System.nanoTime() + STRAGGLERS_NANOS;
    while (end - System.nanoTime() > 0) {
      LockSupport.parkNanos(PERIOD_NANOS);
      if (!active(status(context), true).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  private static StatusReport status(Verb.Context context) {
    return DaemonQuestion.ask(
        context.runtime(), Request.Status.withoutServices(), StatusReport.class);
  }

  /** Older daemons only warn of a successor that is drained. Null: the drain is possible. */
  private static @Nullable DirectorAnswer refusal(DirectorAnswer tried) {
    if (tried.connections() != null && tried.connections().contains("is drained, too")) {
      return DirectorAnswer.of(MoveResult.REFUSED, "the other director is drained");
    }
    return tried.result() == MoveResult.REFUSED ? tried : null;
  }

  /** The instances that are not on standby already. */
  private static Set<String> active(StatusReport report, boolean master) {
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
