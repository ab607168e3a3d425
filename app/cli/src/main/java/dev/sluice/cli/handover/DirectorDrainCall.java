package dev.sluice.cli.handover;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.Failure;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.RouteState;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.WaitProgressPrinter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Carries out {@code sluice drain director} and {@code sluice drain site NAME}, and the
 * corresponding {@code undrain} commands. They move all VIPs of this director, or of a whole site
 * (data center), to other directors and back.
 *
 * <p>The daemon decides on the handover and performs it. This class sends the request, repeats it
 * until the deadline while the daemon refuses, waits for the clients to leave, and formats the
 * response.
 */
public final class DirectorDrainCall {
  public static final String KIND = "director";
  public static final String SITE = "site";
  public static final String FORCE = "--force";
  private static final long RETRY_INTERVAL_NANOS = 1_000_000_000L;

  /** How long to wait for the clients of a site to leave if no deadline was given. */
  private static final long DEFAULT_SITE_TIMEOUT_NANOS = 120 * RETRY_INTERVAL_NANOS;

  /** The daemon needs this long to confirm two quiet seconds, even if the deadline has passed. */
  private static final long MIN_WATCH_NANOS = 4 * RETRY_INTERVAL_NANOS;

  private DirectorDrainCall() {}

  /** Declares {@code --force}, which applies only to the drain of a director, a host or a site. */
  public static void declare(CommandSpec spec) {
    Declare.flag(
        spec,
        FORCE,
        "for a director, machine or site: proceed even if the other directors are not"
            + " ready, and report what breaks; do not watch where clients arrive");
  }

  /**
   * Returns whether the command line is about a director or a site. Throws a usage error if it has
   * options that do not fit its kind of object.
   */
  public static boolean isRequested(
      String subcommand, ParseResult line, Subcommand.Context context, String... forbiddenOptions) {
    String kind = line.matchedPositionalValue(0, "");
    if (!kind.equals(KIND) && !kind.equals(SITE)) {
      if (line.hasMatchedOption(FORCE)) {
        throw CommandException.usage(
            subcommand + ": " + FORCE + " is for a director, a machine or a site");
      }
      return false;
    }
    for (String option : forbiddenOptions) {
      if (line.hasMatchedOption(option)) {
        throw CommandException.usage(subcommand + ": a " + kind + " has no " + option);
      }
    }
    if (kind.equals(SITE) && !line.hasMatchedPositional(1)) {
      throw CommandException.usage(subcommand + ": which site? 'sluice status' has their names");
    }
    if (kind.equals(KIND)) {
      LocalDirectorGuard.requireLocal(subcommand, line, context);
    }
    return true;
  }

  /**
   * Sends the command, prints the result, and returns the exit status.
   *
   * @param undrain whether to undrain instead of drain
   * @param waits whether to wait until the other directors have the addresses
   * @param nanos how long to retry while the daemon refuses, or null for a single attempt
   */
  public static int send(
      ParseResult line,
      Subcommand.Context context,
      boolean undrain,
      boolean waits,
      @Nullable Long nanos) {
    OutputFormat output = OutputFormat.of(line);
    var command =
        new DirectorOrder(
            undrain,
            line.hasMatchedOption(FORCE),
            waits,
            line.hasMatchedOption("--dry-run"),
            context.terminal().user());
    String site =
        line.matchedPositionalValue(0, "").equals(SITE) ? line.matchedPositionalValue(1, "") : null;
    Request request =
        site == null ? new Request.Director(command) : new Request.Site(site, command);
    long end = System.nanoTime() + (nanos == null ? 0 : nanos);
    DirectorAnswer answer = requestWithRetry(context, request, undrain, end);
    // NOBODY means here that clients still arrive. Routers move them within seconds, but name
    // servers take minutes, so wait for them if no route is announced or a deadline was given.
    if (site != null
        && (nanos != null || answer.announced().isEmpty())
        && (answer.result() == MoveResult.NOBODY || isUncounted(context, site, answer))) {
      answer =
          awaitClients(
              context, site, answer, nanos == null ? end + DEFAULT_SITE_TIMEOUT_NANOS : end);
    }
    int status = exitStatus(answer);
    if (site == null && command.awaitsClients() && status == ExitCode.OK) {
      DirectorAnswer moved = answer;
      answer = awaitDeparture(context, moved, KIND, nanos == null ? null : end);
      status = answer.result() == MoveResult.DONE ? ExitCode.OK : ExitCode.NO;
      if (status != ExitCode.OK && output != OutputFormat.JSON) {
        context.terminal().out().println(text(moved, false));
        context.terminal().printError("do not shut this director down yet: " + answer.reason());
        Optional.ofNullable(answer.note()).ifPresent(context.terminal()::printError);
        return status;
      }
    }
    if (output == OutputFormat.JSON) {
      context.terminal().out().println(ApiJson.toJson(answer));
    } else if (status == ExitCode.OK) {
      context.terminal().out().println(text(answer, undrain, site));
    } else {
      context
          .terminal()
          .printError(text(answer.worded(context.terminal().wording()::command), undrain, site));
    }
    if (output != OutputFormat.JSON && answer.note() != null) {
      context.terminal().printError(answer.note());
    }
    return status;
  }

  /**
   * Sends the request, and repeats it every second while the daemon refuses.
   *
   * @param deadline the deadline for retries, as a {@link System#nanoTime} value
   */
  public static DirectorAnswer requestWithRetry(
      Subcommand.Context context, Request request, boolean undrain, long deadline) {
    String lastPrinted = "";
    DirectorAnswer answer = request(context, request);
    while (answer.result() == MoveResult.REFUSED && deadline - System.nanoTime() > 0) {
      String why = text(answer, undrain);
      if (!why.equals(lastPrinted)) {
        context.terminal().err().println("not yet: " + why);
        lastPrinted = why;
      }
      LockSupport.parkNanos(RETRY_INTERVAL_NANOS);
      answer = request(context, request);
    }
    return answer;
  }

  /**
   * Watches a director whose VIPs have moved until no client arrives there any longer, and returns
   * the response to its drain.
   *
   * @param kind what the operator has drained
   * @param deadline a {@link System#nanoTime} value, or null for the default time after the move
   */
  public static DirectorAnswer awaitDeparture(
      Subcommand.Context context, DirectorAnswer moved, String kind, @Nullable Long deadline) {
    long now = System.nanoTime();
    long end =
        deadline == null
            ? now + TimeUnit.SECONDS.toNanos(ServerWait.DIRECTOR_WAIT_SECONDS)
            : now + Math.max(deadline - now, MIN_WATCH_NANOS);
    var progress = new WaitProgressPrinter(context.terminal().err()::println);
    while (true) {
      ServerWaitAnswer clients =
          DaemonClient.request(
              context.runtime(),
              new Request.Wait(ServerWait.forDirector(1)),
              ServerWaitAnswer.class);
      if (clients.done()) {
        clients.notes().forEach(context.terminal()::printError);
        return moved;
      }
      if (clients.futile() || end - System.nanoTime() <= 0) {
        return moved.after(kind, clients);
      }
      if (System.nanoTime() - now > MIN_WATCH_NANOS) {
        progress.show(clients.waitingFor());
      }
    }
  }

  private static ServerWaitAnswer siteClients(Subcommand.Context context, String site) {
    var request = new Request.Wait(new ServerWait(ServerWait.Until.DRAINED, null, null, 1, site));
    return DaemonClient.request(context.runtime(), request, ServerWaitAnswer.class);
  }

  /** Returns whether a drain is incomplete because of an unreachable director, which may return. */
  private static boolean isUncounted(
      Subcommand.Context context, String site, DirectorAnswer drained) {
    return drained.result() == MoveResult.INCOMPLETE
        && siteClients(context, site).code() == Failure.Code.INCOMPLETE;
  }

  private static DirectorAnswer awaitClients(
      Subcommand.Context context, String site, DirectorAnswer drained, long deadline) {
    DirectorAnswer answer = drained;
    var progress = new WaitProgressPrinter(context.terminal().err()::println);
    while (deadline - System.nanoTime() > 0) {
      ServerWaitAnswer clients = siteClients(context, site);
      answer = drained.after("site " + site, clients);
      if (clients.done() || clients.futile()) {
        break;
      }
      progress.show(clients.waitingFor());
    }
    return answer;
  }

  /**
   * Returns the exit status for the daemon's response. The result {@code NOBODY} means that no
   * other director has taken the addresses, or that clients still arrive at a drained site.
   */
  public static int exitStatus(DirectorAnswer answer) {
    return switch (answer.result()) {
      case REFUSED, INCOMPLETE -> ExitCode.NO;
      case NOBODY -> ExitCode.FAILED;
      default -> ExitCode.OK;
    };
  }

  static DirectorAnswer request(Subcommand.Context context, Request request) {
    return DaemonClient.request(context.runtime(), request, DirectorAnswer.class);
  }

  static String text(DirectorAnswer answer, boolean undrain, @Nullable String site) {
    if (site == null || !Set.of(MoveResult.DONE, MoveResult.POSSIBLE).contains(answer.result())) {
      return text(answer, undrain);
    }
    boolean dryRun = answer.result() == MoveResult.POSSIBLE;
    List<String> lines = new ArrayList<>();
    answer.announced().forEach(route -> lines.add(text(route, answer.result(), undrain)));
    if (answer.connections() != null) {
      lines.add(answer.connections());
    }
    if (answer.reason() != null) {
      lines.add(answer.reason());
    }
    lines.add(
        "site "
            + site
            + (undrain
                ? dryRun ? " would no longer be drained" : " is no longer drained"
                : dryRun
                    ? " would be drained"
                    : " is drained until 'sluice undrain site " + site + "'"));
    return String.join("\n", lines);
  }

  /** Formats the response, with a line for each VRRP instance or sync group. */
  static String text(DirectorAnswer answer, boolean undrain) {
    return formatResponse(answer, undrain, "'sluice undrain director'");
  }

  /**
   * Formats the response. {@code until} completes the sentence "this director stays drained until".
   */
  public static String formatResponse(DirectorAnswer answer, boolean undrain, String until) {
    String moves =
        Stream.concat(
                answer.moves().stream().map(move -> text(move, undrain)),
                answer.announced().stream().map(route -> text(route, answer.result(), undrain)))
            .collect(Collectors.joining("\n"));
    String end =
        switch (answer.result()) {
          case REFUSED -> answer.reason() == null ? "nothing was changed" : answer.reason();
          case DONE, BEGUN ->
              undrain
                  ? ""
                  : (moves.isEmpty() ? "this director had no VIP to move; " : "")
                      + "this director stays drained until "
                      + until;
          default -> answer.reason() == null ? "" : answer.reason();
        };
    String connections = answer.connections() == null ? "" : answer.connections();
    return String.join("\n", Stream.of(moves, connections, end).filter(s -> !s.isEmpty()).toList());
  }

  private static String text(DirectorAnswer.Announced route, MoveResult result, boolean undrain) {
    if (result == MoveResult.REFUSED) {
      return route.address() + " cannot go: " + route.obstacle();
    }
    if (route.state() == RouteState.WITHDRAWN) {
      return route.address() + " is not announced here; sluice why vip " + route.address();
    }
    boolean dryRun = result == MoveResult.POSSIBLE;
    if (dryRun && undrain) {
      return route.address() + " would no longer be drained";
    }
    return route.address()
        + (dryRun ? " would be" : " is")
        + " announced as "
        + route.state().wireName()
        + (undrain
            ? ""
            : route.others().isEmpty()
                ? "; its clients stay unless routers learn a route to another director"
                : "; its clients go to " + String.join(", ", route.others()));
  }

  private static String text(SwitchoverAnswer move, boolean undrain) {
    String names = String.join(", ", move.instances());
    Double took = move.tookMs();
    String master = undrain ? "this director" : String.valueOf(move.master());
    return switch (move.result()) {
      case DONE ->
          master
              + " is MASTER of "
              + names
              + (took == null ? "" : String.format(Locale.ROOT, " after %.0f ms", took));
      case BEGUN -> "the other directors were asked to take over " + names;
      case POSSIBLE ->
          names
              + (undrain
                  ? " would no longer be drained"
                  : move.master() == null
                      ? " would be released, for any other director to take over: " + move.reason()
                      : " would go to " + move.master());
      case REFUSED -> names + " cannot go: " + move.reason();
      default -> names + ": " + move.reason();
    };
  }
}
