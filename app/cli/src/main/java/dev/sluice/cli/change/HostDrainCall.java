package dev.sluice.cli.change;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.handover.DirectorDrainCall;
import dev.sluice.cli.handover.LocalDirectorGuard;
import dev.sluice.cli.handover.RestartDrainCall;
import dev.sluice.linux.Wording;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ParseResult;

/**
 * Carries out {@code sluice drain machine} and {@code sluice undrain machine}, for a director that
 * is also a real server.
 *
 * <p>A drain first drains the local server and waits for its connections to end, and then moves the
 * director's VIPs to a peer. An undrain enables the server, waits until its health checks pass, and
 * then undrains the director. Both can be repeated after an interruption.
 *
 * <p>{@link DrainCommand} and {@link UndrainCommand} create one instance for each command, on the
 * main thread.
 */
public final class HostDrainCall {
  public static final String KIND = "machine";
  private static final String UNDRAIN = "'sluice undrain machine'";

  /**
   * The extra time to wait after the deadline of {@code --then reset}. The daemon resets the
   * connections only at the next whole second, and the command must see that happen.
   */
  private static final long RESET_GRACE_NANOS = Duration.ofSeconds(3).toNanos();

  private final String subcommand;
  private final ParseResult line;
  private final Subcommand.Context context;
  private final boolean json;
  private final boolean dryRun;
  private final boolean force;

  /** The daemon's responses as JSON, by their field names in the command's JSON output. */
  private final Map<String, String> responses = new LinkedHashMap<>();

  HostDrainCall(String subcommand, ParseResult line, Subcommand.Context context) {
    for (String option : List.of("--service", ServiceChangeCall.LOCAL, RestartDrainCall.OPTION)) {
      if (line.hasMatchedOption(option)) {
        throw CommandException.usage(subcommand + ": a machine has no " + option);
      }
    }
    LocalDirectorGuard.requireLocal(subcommand, line, context);
    this.subcommand = subcommand;
    this.line = line;
    this.context = context;
    this.json = OutputFormat.of(line) == OutputFormat.JSON;
    this.dryRun = line.hasMatchedOption("--dry-run");
    this.force = line.hasMatchedOption(DirectorDrainCall.FORCE);
  }

  static boolean isRequested(ParseResult line) {
    return line.matchedPositionalValue(0, "").equals(KIND);
  }

  /**
   * Drains this host, waits for its server's connections, and returns the exit status. Without
   * {@code --keep} or {@code --force}, each service must keep one healthy server.
   *
   * @param timeoutNanos how long the connections may last, or null for no limit
   * @param then what happens to the connections that are left at the deadline
   */
  int drain(@Nullable Long timeoutNanos, ServiceChange.@Nullable Then then) {
    Integer given = new ServiceChangeCall(subcommand, line).keep();
    Integer keep = given != null || force ? given : Integer.valueOf(1);
    Long seconds =
        timeoutNanos == null ? null : Math.max(1, Duration.ofNanos(timeoutNanos).toSeconds());
    StatusReport status = status();
    List<String> servers = localServers(status);
    LocalConnectionCounter sockets = LocalConnectionCounter.of(status, servers);
    List<ServiceChange> changes =
        changes(
            servers,
            server ->
                new ServiceChange(
                        ServiceChange.Operation.DRAIN,
                        /* service= */ null,
                        server,
                        /* weight= */ null,
                        seconds,
                        then,
                        /* block= */ null)
                    .keeping(keep)
                    .withLastResort(!force && !isRuledOut(reals(status), server)));
    return runAndPrintJson(
        () -> drain(servers, changes, sockets, timeoutNanos, then == ServiceChange.Then.RESET));
  }

  private int drain(
      List<String> servers,
      List<ServiceChange> changes,
      LocalConnectionCounter sockets,
      @Nullable Long timeoutNanos,
      boolean resets) {
    long now = System.nanoTime();
    // Both steps get a dry run first, so that nothing changes if the daemon refuses either.
    if (!changeServers(changes, true)
        || sendDirectorCommand(/* undrain= */ false, /* checkOnly= */ true, now) != ExitCode.OK) {
      return ExitCode.NO;
    }
    if (dryRun) {
      return ExitCode.OK;
    }
    long begun = System.nanoTime();
    if (!changeServers(changes, false)) {
      return ExitCode.NO;
    }
    for (ServiceChange change : changes) {
      if (change.lastResort() != null) {
        print(
            "if the other servers fail, %s gets clients again while it passes its checks; 'sluice maintenance server %s' rules that out"
                .formatted(change.real(), change.real()));
      }
    }
    // Wait before moving the VIPs: a connection that ends just as its VIP moves may keep its entry
    // in the connection table.
    var idle = new AtomicLong();
    var reset = new AtomicBoolean();
    int status =
        await(
            ServerWait.Until.DRAINED,
            servers,
            timeoutNanos == null ? null : begun + timeoutNanos + (resets ? RESET_GRACE_NANOS : 0),
            daemonResponse -> {
              ServerWaitAnswer answer = sockets.correct(daemonResponse);
              reset.set(resets && showsReset(daemonResponse));
              idle.addAndGet(answer.done() ? answer.idle() : 0);
              return answer;
            });
    DirectorAnswer moved = requestMove(/* undrain= */ false, /* checkOnly= */ false, now);
    if (moved.result() == MoveResult.INCOMPLETE) {
      printError("this machine stays drained until " + UNDRAIN);
      return ExitCode.NO;
    }
    if (DirectorDrainCall.exitStatus(moved) != ExitCode.OK) {
      printError(
          "the server is drained, but the director is not: repeat the command, or run " + UNDRAIN);
      return ExitCode.FAILED;
    }
    if (!force && !haveClientsLeft(moved, timeoutNanos == null ? null : begun + timeoutNanos)) {
      return ExitCode.NO;
    }
    if (status == ExitCode.OK && idle.get() > 0) {
      printError(
          Wording.count(idle.get(), "idle connection")
              + " may be left, which a shutdown would break; this machine stays drained until "
              + UNDRAIN);
    } else if (status == ExitCode.OK || reset.get()) {
      if (status != ExitCode.OK) {
        printError("the connections that were left at the deadline have been reset");
      }
      print(
          "this machine can be shut down; it stays drained until "
              + UNDRAIN
              + ", also after a reboot");
    } else {
      printError(
          "a shutdown would break any connection that is left; this machine stays drained until "
              + UNDRAIN);
    }
    return status;
  }

  private boolean haveClientsLeft(DirectorAnswer moved, @Nullable Long deadline) {
    DirectorAnswer answer = DirectorDrainCall.awaitDeparture(context, moved, KIND, deadline);
    responses.put("director", ApiJson.toJson(answer));
    if (answer.result() != MoveResult.DONE) {
      printError("do not shut this machine down yet: " + answer.reason());
    }
    return answer.result() == MoveResult.DONE;
  }

  /** Returns whether an earlier command keeps all clients away from the server, in any case. */
  static boolean isRuledOut(Stream<StatusReport.Real> reals, String server) {
    return reals
        .filter(real -> real.address().equals(server))
        .anyMatch(real ->
            real.inMaintenance() || (real.drain() != null && real.drain().lastResort() == null));
  }

  /**
   * Returns whether the response shows that the deadline has ended the remaining connections, and
   * that no director sends new ones. {@code futile} means that further waiting cannot succeed.
   */
  static boolean showsReset(ServerWaitAnswer daemonResponse) {
    return daemonResponse.futile()
        && daemonResponse.connections() > 0
        && !daemonResponse.notDrained();
  }

  /**
   * Undrains this host, waits at most {@code timeoutNanos} for its server to be up, and returns the
   * exit status.
   */
  int undrain(long timeoutNanos) {
    long deadline = System.nanoTime() + timeoutNanos;
    StatusReport before = status();
    List<String> servers = localServers(before);
    int status = runAndPrintJson(() -> undrain(servers, deadline));
    List<StatusReport.Real> reals = reals(before).toList();
    otherDrainedHosts(reals, servers, isOnStandby(before)).forEach(this::printError);
    return status;
  }

  /**
   * Returns a message for each other host that stays drained, because the operator may have meant
   * that host.
   */
  static List<String> otherDrainedHosts(
      List<StatusReport.Real> reals, List<String> own, boolean onStandby) {
    boolean wasDrained =
        onStandby || reals.stream().anyMatch(r -> r.drain() != null && own.contains(r.address()));
    return reals.stream()
        .flatMap(real -> Stream.ofNullable(real.drainedMachine()))
        .filter(machine -> !machine.here())
        .distinct()
        .map(machine ->
            (wasDrained ? "" : "this machine was not drained, but ")
                + machine.name()
                + " is still drained: "
                + machine.remedy())
        .toList();
  }

  private static Stream<StatusReport.Real> reals(StatusReport status) {
    return status.services().stream().flatMap(service -> service.reals().stream());
  }

  private int undrain(List<String> servers, long deadline) {
    List<ServiceChange> changes =
        changes(servers, server -> ServiceChange.of(ServiceChange.Operation.UNDRAIN, null, server));
    if (!changeServers(changes, dryRun)) {
      return ExitCode.NO;
    }
    if (!dryRun && await(ServerWait.Until.UP, servers, deadline, answer -> answer) != ExitCode.OK) {
      printError(
          "the server gets clients as soon as its checks pass; the director is unchanged: repeat"
              + " the command then");
      return ExitCode.NO;
    }
    if (isOnStandby(status())) {
      return sendDirectorCommand(true, dryRun, dryRun ? System.nanoTime() : deadline);
    }
    // A drained director serves while no other director does. The daemon then refuses the undrain
    // command, but the command still ends the drain.
    var order =
        new DirectorOrder(
            /* back= */ true,
            /* force= */ false,
            /* waits= */ true,
            dryRun,
            context.terminal().user());
    var _ =
        DirectorDrainCall.requestWithRetry(
            context, new Request.Director(order), true, System.nanoTime());
    return ExitCode.OK;
  }

  /**
   * Returns whether this director is drained: a VRRP instance refrains from preempting, or the
   * announced routes are drained.
   */
  private static boolean isOnStandby(StatusReport status) {
    return status.vrrp().stream().anyMatch(instance -> instance.standsBackSince() != null)
        || (status.announce() != null && status.announce().drainedSince() != null);
  }

  private StatusReport status() {
    return DaemonClient.request(context.runtime(), new Request.Status(), StatusReport.class);
  }

  /**
   * Returns the addresses of the real servers on this host. Addresses that other directors may also
   * have are omitted, because those directors would drain their own servers.
   */
  private List<String> localServers(StatusReport status) {
    LocalHostAddresses own = LocalHostAddresses.read(status);
    List<String> all = reals(status).map(StatusReport.Real::address).distinct().toList();
    for (String server : all) {
      if (own.maybeShared().contains(server)) {
        printError(
            "the server %s is left unchanged, as other directors may have this address, too; if they do not, run 'sluice %s server %s --wait'"
                .formatted(server, subcommand, server));
      }
    }
    List<String> servers = all.stream().filter(own.unique()::contains).toList();
    if (servers.isEmpty()) {
      throw CommandException.failed(
          "%s machine: no real server has an address of this machine; use 'sluice %s director'"
              .formatted(subcommand, subcommand));
    }
    return servers;
  }

  private static List<ServiceChange> changes(
      List<String> servers, Function<String, ServiceChange> change) {
    return servers.stream().map(change).toList();
  }

  /**
   * Sends the changes and returns whether they are active for all clients. With {@code checkOnly},
   * the daemon only validates them, and success is printed only for {@code --dry-run}.
   */
  private boolean changeServers(List<ServiceChange> changes, boolean checkOnly) {
    String by = ServiceChangeCall.attributionPrefix(context) + subcommand + " machine'";
    ServiceChangesAnswer answer =
        DaemonClient.request(
            context.runtime(),
            new Request.ChangeServices(new ServiceChanges(changes, checkOnly, null, by, false)),
            ServiceChangesAnswer.class);
    responses.put("server", ApiJson.toJson(answer));
    if (answer.refused() != null) {
      boolean byDefault = !line.hasMatchedOption("--keep") && changes.getFirst().keep() != null;
      printError(answer.refused() + (byDefault ? "; --force drains the machine anyway" : ""));
      return false;
    }
    if (dryRun || !checkOnly) {
      print(ServiceChangeCall.formatResponse(answer).stripTrailing());
      printError(answer.note());
      printError(answer.incomplete());
    }
    return answer.incomplete() == null;
  }

  /**
   * Drains or undrains the director, and returns the exit status. A refused command is repeated
   * until {@code deadline}, a {@link System#nanoTime} value.
   */
  private int sendDirectorCommand(boolean undrain, boolean checkOnly, long deadline) {
    return DirectorDrainCall.exitStatus(requestMove(undrain, checkOnly, deadline));
  }

  private DirectorAnswer requestMove(boolean undrain, boolean checkOnly, long deadline) {
    var order =
        new DirectorOrder(undrain, force, true, checkOnly, context.terminal().user(), !undrain);
    DirectorAnswer answer =
        DirectorDrainCall.requestWithRetry(context, new Request.Director(order), undrain, deadline);
    responses.put("director", ApiJson.toJson(answer));
    int status = DirectorDrainCall.exitStatus(answer);
    String text =
        DirectorDrainCall.formatResponse(
            answer.worded(context.terminal().wording()::command), undrain, UNDRAIN);
    if (status != ExitCode.OK) {
      printError(text);
    } else if (dryRun || !checkOnly) {
      print(text);
    }
    printError(answer.note());
    return answer;
  }

  private int await(
      ServerWait.Until until,
      List<String> servers,
      @Nullable Long deadline,
      UnaryOperator<ServerWaitAnswer> correction) {
    for (String server : servers) {
      Long left = deadline == null ? null : Math.max(0, deadline - System.nanoTime());
      int status =
          ServerWaitCall.await(new ServerWait(until, null, server, 1), context, left, correction);
      if (status != ExitCode.OK) {
        return status;
      }
    }
    return ExitCode.OK;
  }

  private int runAndPrintJson(IntSupplier command) {
    int status = command.getAsInt();
    if (json) {
      context
          .terminal()
          .out()
          .println(
              responses.entrySet().stream()
                  .map(answer -> "\"" + answer.getKey() + "\":" + answer.getValue())
                  .collect(Collectors.joining(",", "{", "}")));
    }
    return status;
  }

  private void print(String text) {
    if (!json && !text.isEmpty()) {
      context.terminal().out().println(text);
    }
  }

  private void printError(@Nullable String text) {
    if (text != null) {
      context.terminal().printError(text);
    }
  }
}
