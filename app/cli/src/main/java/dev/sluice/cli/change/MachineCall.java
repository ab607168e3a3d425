package dev.sluice.cli.change;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.handover.DirectorCall;
import dev.sluice.cli.handover.OwnName;
import dev.sluice.cli.handover.RestartDrainCall;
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
 * {@code sluice drain machine} and {@code undrain machine}, for a director that is also a real
 * server. Each is a drain of the server and one of the director, and can be repeated after an
 * interruption.
 */
public final class MachineCall {
  public static final String KIND = "machine";
  private static final String UNDRAIN = "'sluice undrain machine'";

  /** The daemon resets connections at a whole second, and the command waits to see that. */
  private static final long RESET_GRACE_NANOS = Duration.ofSeconds(3).toNanos();

  private final String verb;
  private final ParseResult line;
  private final Verb.Context context;
  private final boolean json;
  private final boolean dryRun;
  private final boolean force;

  /** The daemon's answers, by their names in the JSON output. */
  private final Map<String, String> answers = new LinkedHashMap<>();

  MachineCall(String verb, ParseResult line, Verb.Context context) {
    for (String option : List.of("--service", ServiceChangeCall.LOCAL, RestartDrainCall.OPTION)) {
      if (line.hasMatchedOption(option)) {
        throw CommandException.usage(verb + ": a machine has no " + option);
      }
    }
    OwnName.demand(verb, line, context);
    this.verb = verb;
    this.line = line;
    this.context = context;
    this.json = Output.of(line) == Output.JSON;
    this.dryRun = line.hasMatchedOption("--dry-run");
    this.force = line.hasMatchedOption(DirectorCall.FORCE);
  }

  static boolean isMeant(ParseResult line) {
    return line.matchedPositionalValue(0, "").equals(KIND);
  }

  /**
   * Takes the machine out, and waits for its server's connections.
   *
   * @param nanos how long these may last; null: for ever
   */
  int drain(@Nullable Long nanos, ServiceChange.@Nullable Then then) {
    Integer given = new ServiceChangeCall(verb, line).keep();
    Integer keep = given != null || force ? given : Integer.valueOf(1);
    Long seconds = nanos == null ? null : Math.max(1, Duration.ofNanos(nanos).toSeconds());
    StatusReport status = status();
    List<String> servers = ownServers(status);
    LocalConnections sockets = LocalConnections.of(status, servers);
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
                    .keeping(keep));
    return printingJson(
        () -> drain(servers, changes, sockets, nanos, then == ServiceChange.Then.RESET));
  }

  private int drain(
      List<String> servers,
      List<ServiceChange> changes,
      LocalConnections sockets,
      @Nullable Long nanos,
      boolean resets) {
    long now = System.nanoTime();
    // Both are tried first, so that a refusal of either changes nothing.
    if (!changeServers(changes, true)
        || orderDirector(/* back= */ false, /* trial= */ true, now) != ExitCode.OK) {
      return ExitCode.NO;
    }
    if (dryRun) {
      return ExitCode.OK;
    }
    long begun = System.nanoTime();
    if (!changeServers(changes, false)) {
      return ExitCode.NO;
    }
    // The VIP moves last: a connection that ends just as it moves may keep its entry.
    var idle = new AtomicLong();
    var reset = new AtomicBoolean();
    int status =
        await(
            ServerWait.Until.DRAINED,
            servers,
            nanos == null ? null : begun + nanos + (resets ? RESET_GRACE_NANOS : 0),
            ofDaemon -> {
              ServerWaitAnswer answer = sockets.correct(ofDaemon);
              reset.set(resets && showsReset(ofDaemon));
              idle.addAndGet(answer.done() ? answer.idle() : 0);
              return answer;
            });
    if (orderDirector(/* back= */ false, /* trial= */ false, now) != ExitCode.OK) {
      complain(
          "the server is drained, but the director is not: repeat the command, or run " + UNDRAIN);
      return ExitCode.FAILED;
    }
    if (status == ExitCode.OK && idle.get() > 0) {
      complain(
          "idle connections may be left, and a shutdown would break them; this machine stays drained until "
              + UNDRAIN);
    } else if (status == ExitCode.OK || reset.get()) {
      if (status != ExitCode.OK) {
        complain("the connections that were left at the deadline have been reset");
      }
      say(
          "this machine can be shut down; it stays drained until "
              + UNDRAIN
              + ", also after a reboot");
    } else {
      complain(
          "a shutdown would break any connection that is left; this machine stays drained until "
              + UNDRAIN);
    }
    return status;
  }

  /** Whether the deadline has ended the connections, and no director sends new ones. */
  static boolean showsReset(ServerWaitAnswer ofDaemon) {
    return ofDaemon.futile() && ofDaemon.connections() > 0 && !ofDaemon.notDrained();
  }

  /** Brings the machine back, and waits at most so long for that. */
  int undrain(long nanos) {
    long end = System.nanoTime() + nanos;
    StatusReport before = status();
    List<String> servers = ownServers(before);
    int status = printingJson(() -> undrain(servers, end));
    List<StatusReport.Real> reals = reals(before).toList();
    otherMachines(reals, servers, isOnStandby(before)).forEach(this::complain);
    return status;
  }

  /** Names the machines that stay drained, as the operator may have meant one of them. */
  static List<String> otherMachines(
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

  private int undrain(List<String> servers, long end) {
    List<ServiceChange> changes =
        changes(servers, server -> ServiceChange.of(ServiceChange.Operation.UNDRAIN, null, server));
    if (!changeServers(changes, dryRun)) {
      return ExitCode.NO;
    }
    if (!dryRun && await(ServerWait.Until.UP, servers, end, answer -> answer) != ExitCode.OK) {
      complain(
          "the server gets clients as soon as its checks pass; the director is unchanged: repeat"
              + " the command then");
      return ExitCode.NO;
    }
    if (isOnStandby(status())) {
      return orderDirector(true, dryRun, dryRun ? System.nanoTime() : end);
    }
    // A drained director serves while no other one does. The order is refused, but ends its drain.
    var order =
        new DirectorOrder(
            /* back= */ true,
            /* force= */ false,
            /* waits= */ true,
            dryRun,
            context.terminal().user());
    var _ = DirectorCall.askUntil(context, new Request.Director(order), true, System.nanoTime());
    return ExitCode.OK;
  }

  private static boolean isOnStandby(StatusReport status) {
    return status.vrrp().stream().anyMatch(instance -> instance.standsBackSince() != null)
        || (status.announce() != null && status.announce().drainedSince() != null);
  }

  private StatusReport status() {
    return DaemonQuestion.ask(context.runtime(), new Request.Status(), StatusReport.class);
  }

  /** Without the addresses that other directors may have: they would drain their own servers. */
  private List<String> ownServers(StatusReport status) {
    OwnAddresses own = OwnAddresses.read(status);
    List<String> all = reals(status).map(StatusReport.Real::address).distinct().toList();
    for (String server : all) {
      if (own.maybeShared().contains(server)) {
        complain(
            "the server %s is left unchanged, as other directors may have this address, too; if they do not, run 'sluice %s real %s --wait'"
                .formatted(server, verb, server));
      }
    }
    List<String> servers = all.stream().filter(own.unique()::contains).toList();
    if (servers.isEmpty()) {
      throw CommandException.failed(
          "%s machine: no real server has an address of this machine; use 'sluice %s director'"
              .formatted(verb, verb));
    }
    return servers;
  }

  private static List<ServiceChange> changes(
      List<String> servers, Function<String, ServiceChange> change) {
    return servers.stream().map(change).toList();
  }

  /**
   * Returns whether the daemon accepts the changes. A successful trial is shown only on request.
   */
  private boolean changeServers(List<ServiceChange> changes, boolean trial) {
    String by = ServiceChangeCall.user(context) + verb + " machine'";
    ServiceChangesAnswer answer =
        DaemonQuestion.ask(
            context.runtime(),
            new Request.ChangeServices(new ServiceChanges(changes, trial, null, by, false)),
            ServiceChangesAnswer.class);
    answers.put("server", Api.toJson(answer));
    if (answer.refused() != null) {
      boolean byDefault = !line.hasMatchedOption("--keep") && changes.getFirst().keep() != null;
      complain(answer.refused() + (byDefault ? "; --force drains the machine anyway" : ""));
      return false;
    }
    if (dryRun || !trial) {
      say(ServiceChangeCall.text(answer).stripTrailing());
      complain(answer.note());
    }
    return true;
  }

  /** Returns the exit status of the order, which is repeated until {@code end} while refused. */
  private int orderDirector(boolean back, boolean trial, long end) {
    var order = new DirectorOrder(back, force, true, trial, context.terminal().user(), !back);
    DirectorAnswer answer = DirectorCall.askUntil(context, new Request.Director(order), back, end);
    answers.put("director", Api.toJson(answer));
    int status = DirectorCall.status(answer);
    String text = DirectorCall.lines(answer, back, UNDRAIN);
    if (status != ExitCode.OK) {
      complain(text);
    } else if (dryRun || !trial) {
      say(text);
    }
    complain(answer.note());
    return status;
  }

  private int await(
      ServerWait.Until until,
      List<String> servers,
      @Nullable Long end,
      UnaryOperator<ServerWaitAnswer> correction) {
    for (String server : servers) {
      Long left = end == null ? null : Math.max(0, end - System.nanoTime());
      int status =
          ServerWaitCall.await(new ServerWait(until, null, server, 1), context, left, correction)
              .orElseThrow(() ->
                  CommandException.failed(
                      "the daemon is older than this command and cannot wait: restart it"));
      if (status != ExitCode.OK) {
        return status;
      }
    }
    return ExitCode.OK;
  }

  private int printingJson(IntSupplier command) {
    int status = command.getAsInt();
    if (json) {
      context
          .terminal()
          .out()
          .println(
              answers.entrySet().stream()
                  .map(answer -> "\"" + answer.getKey() + "\":" + answer.getValue())
                  .collect(Collectors.joining(",", "{", "}")));
    }
    return status;
  }

  private void say(String text) {
    if (!json && !text.isEmpty()) {
      context.terminal().out().println(text);
    }
  }

  private void complain(@Nullable String text) {
    if (text != null) {
      context.terminal().complain(text);
    }
  }
}
