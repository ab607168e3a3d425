package dev.sluice.cli.change;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.command.InterruptionNotice;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.handover.DirectorDrainCall;
import dev.sluice.cli.handover.RestartDrainCall;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice drain server|service|director|machine|site [NAME] [--deadline 10m]
 * [--then reset] [--wait]}, which takes something out of service gracefully.
 *
 * <p>A drained server gets no new connections while its existing connections finish; this class
 * sends that change through {@link ServiceChangeCall}. A drained director or site hands its VIPs to
 * others, which {@link DirectorDrainCall} requests. {@link HostDrainCall} combines both for a
 * director that is also a real server.
 */
public final class DrainCommand implements Subcommand {

  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declareWithDirector(
        spec,
        "'drain server NAME' stops new connections to a real server, even from"
            + " persistent clients. Existing connections continue. 'drain service NAME'"
            + " drains all servers of a service. The drain lasts until 'sluice undrain', even"
            + " across restarts. With --wait, the exit status is 3 if connections are left at"
            + " the deadline.",
        "'drain director' moves the VIPs of all VRRP instances from this director to"
            + " the others, as 'sluice switchover' does for one instance. It asks the other"
            + " directors first: if one instance cannot be moved, none is moved. This"
            + " director stays drained until 'sluice undrain director', until its machine reboots,"
            + " or until no other"
            + " director is MASTER. Announced VIPs get the route class 'drain', so routers"
            + " prefer any other director. Connections that end on this machine, such as"
            + " those of a proxy, break. With track_program they are reset, and --dry-run"
            + " counts them. With --wait, the command ends only when neither a client nor a NAT"
            + " server's reply has arrived here for 2 s, and fails at the deadline, or 30 s after the move.",
        "'drain machine' is for a director that is also a real server. It drains both,"
            + " and waits until the server has no connection left. The command is refused if"
            + " a service would have no healthy server. The drain lasts until 'sluice undrain"
            + " machine', even across reboots. If the other servers fail meanwhile, the server gets clients"
            + " again while it passes its checks, unless the drain was forced.",
        "'drain site NAME' drains the announced VIPs on all directors of that site, and"
            + " reports the site's addresses as down to name servers. You can run it on a"
            + " director of any site. The drain lasts until 'sluice undrain site NAME'. With"
            + " --wait, the exit status is 3 if a director of the site is unreachable.");
    Declare.value(
        spec,
        "--deadline",
        "TIME",
        "how long existing connections may last, such as 10m; for a director or site:"
            + " how long to retry while the other directors are not ready, and the timeout of"
            + " --wait (default: 30s after the move, and 2m for a site; a director with"
            + " announced VIPs waits at most 15s for its routers)");
    Declare.value(
        spec,
        "--then",
        "ACTION",
        "what happens to the remaining connections at the deadline: keep, reset or drop"
            + " (default: keep)");
    ServiceChangeCall.declareKeep(spec);
    Declare.flag(
        spec,
        RestartDrainCall.OPTION,
        "for a director: wait until the daemon can be killed safely; the drain ends"
            + " automatically after the daemon's restart");
    Declare.flag(
        spec,
        "--wait",
        "wait until the server has no connection left on any director, or until the"
            + " deadline; for a director: wait until the other directors have all VIPs, and"
            + " no more clients arrive here");
    RemoteDrainCall.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Take a server out of service, and wait up to 10 minutes for its connections to"
                + " end",
            "sluice drain server 192.0.2.21 --wait --deadline 10m"),
        new Example("Move all VIPs from this director to the others", "sluice drain director"),
        new Example("Drain another director", "sluice drain director lb2 --remote --wait"),
        new Example(
            "Prepare a director that is also a real server for a reboot", "sluice drain machine"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    String inverse = "undrain " + ServiceChangeCall.objectArguments(line);
    return InterruptionNotice.unlessDryRun(
        line,
        context,
        inverse + RemoteDrainCall.loginOptions(line, context),
        () -> RemoteDrainCall.run("drain", line, context).orElseGet(() -> drain(line, context)));
  }

  private static int drain(ParseResult line, Context context) {
    String deadline = line.matchedOptionValue("--deadline", (String) null);
    Long nanos = deadline == null ? null : DurationParser.nanos("drain: --deadline", deadline);
    boolean waits = line.hasMatchedOption("--wait");
    if (HostDrainCall.isRequested(line)) {
      return new HostDrainCall("drain", line, context)
          .drain(nanos, parseDeadlineAction(line, nanos));
    }
    boolean director =
        DirectorDrainCall.isRequested(
            "drain", line, context, "--then", "--service", "--keep", ServiceChangeCall.LOCAL);
    if (line.hasMatchedOption(RestartDrainCall.OPTION)) {
      return RestartDrainCall.run(line, context);
    }
    if (director) {
      return DirectorDrainCall.send(line, context, false, waits, nanos);
    }
    var call = new ServiceChangeCall("drain", line);
    call.requireName();
    Then then = parseDeadlineAction(line, nanos);
    int code =
        call.send(
            context,
            new ServiceChange(
                    ServiceChange.Operation.DRAIN,
                    call.service(),
                    call.real(),
                    null,
                    nanos == null ? null : Math.max(1, Duration.ofNanos(nanos).toSeconds()),
                    then,
                    null)
                .keeping(call.keep()));
    if (code != ExitCode.OK || call.dryRun() || !waits) {
      return code;
    }
    return ServerWaitCall.await(ServerWait.Until.DRAINED, call, context, nanos);
  }

  private static @Nullable Then parseDeadlineAction(ParseResult line, @Nullable Long nanos) {
    Then then = parseDeadlineAction(line.matchedOptionValue("--then", (String) null));
    if (then != null && nanos == null) {
      throw CommandException.usage("drain: --then needs a --deadline");
    }
    return then;
  }

  private static @Nullable Then parseDeadlineAction(@Nullable String word) {
    if (word == null) {
      return null;
    }
    for (Then then : Then.values()) {
      if (then.wireName().equals(word.toLowerCase(Locale.ROOT))) {
        return then;
      }
    }
    throw CommandException.usage("drain: --then '" + word + "': expected keep, reset or drop");
  }
}
