package dev.sluice.cli.handover;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.RouteState;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.command.WaitProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * {@code sluice drain director} and {@code undrain director}: all addresses of this machine. The
 * same of {@code site NAME}.
 */
public final class DirectorCall {
  public static final String KIND = "director";
  public static final String SITE = "site";
  public static final String FORCE = "--force";
  private static final long PERIOD_NANOS = 1_000_000_000L;

  /** The wait for the clients of a site, without a deadline. */
  private static final long SITE_NANOS = 120 * PERIOD_NANOS;

  private DirectorCall() {}

  /** Declares what only a director needs. */
  public static void declare(CommandSpec spec) {
    spec.addOption(
        OptionSpec.builder(FORCE)
            .type(boolean.class)
            .description(
                "for a director, machine or site: proceed even if the other directors are not"
                    + " ready, and report what breaks")
            .build());
  }

  /**
   * Whether the line is about a director or a site; ends the verb if it mixes that with other
   * things.
   */
  public static boolean isMeant(
      String verb, ParseResult line, Verb.Context context, String... notForIt) {
    String kind = line.matchedPositionalValue(0, "");
    if (!kind.equals(KIND) && !kind.equals(SITE)) {
      if (line.hasMatchedOption(FORCE)) {
        throw CommandException.usage(
            verb + ": " + FORCE + " is for a director, a machine or a site");
      }
      return false;
    }
    for (String option : notForIt) {
      if (line.hasMatchedOption(option)) {
        throw CommandException.usage(verb + ": a " + kind + " has no " + option);
      }
    }
    if (kind.equals(SITE) && !line.hasMatchedPositional(1)) {
      throw CommandException.usage(verb + ": which site? 'sluice status' has their names");
    }
    if (kind.equals(KIND)) {
      OwnName.demand(verb, line, context);
    }
    return true;
  }

  /**
   * Gives the order, and says what came of it.
   *
   * @param waits until the others have the addresses
   * @param nanos how long to ask again while it is refused; null: not at all
   */
  public static int send(
      ParseResult line, Verb.Context context, boolean back, boolean waits, @Nullable Long nanos) {
    Output output = Output.of(line);
    var order =
        new DirectorOrder(
            back,
            line.hasMatchedOption(FORCE),
            waits,
            line.hasMatchedOption("--dry-run"),
            context.terminal().user());
    String site =
        line.matchedPositionalValue(0, "").equals(SITE) ? line.matchedPositionalValue(1, "") : null;
    Request request = site == null ? new Request.Director(order) : new Request.Site(site, order);
    long end = System.nanoTime() + (nanos == null ? 0 : nanos);
    DirectorAnswer answer = askUntil(context, request, back, end);
    // Routers move clients within seconds, and name servers within minutes.
    if (site != null
        && answer.result() == MoveResult.NOBODY
        && (nanos != null || answer.announced().isEmpty())) {
      answer = awaitClients(context, site, answer, nanos == null ? end + SITE_NANOS : end);
    }
    int status = status(answer);
    if (output == Output.JSON) {
      context.terminal().out().println(Api.toJson(answer));
    } else if (status == ExitCode.OK) {
      context.terminal().out().println(text(answer, back, site));
    } else {
      context.terminal().complain(text(answer, back, site));
    }
    if (output != Output.JSON && answer.note() != null) {
      context.terminal().complain(answer.note());
    }
    return status;
  }

  /**
   * Sends the order, and repeats it while it is refused.
   *
   * @param end the last moment for that, by {@link System#nanoTime}
   */
  public static DirectorAnswer askUntil(
      Verb.Context context, Request request, boolean back, long end) {
    String told = "";
    DirectorAnswer answer = ask(context, request);
    while (answer.result() == MoveResult.REFUSED && end - System.nanoTime() > 0) {
      String why = text(answer, back);
      if (!why.equals(told)) {
        context.terminal().err().println("not yet: " + why);
        told = why;
      }
      LockSupport.parkNanos(PERIOD_NANOS);
      answer = ask(context, request);
    }
    return answer;
  }

  private static DirectorAnswer awaitClients(
      Verb.Context context, String site, DirectorAnswer drained, long end) {
    var request = new Request.Wait(new ServerWait(ServerWait.Until.DRAINED, null, null, 1, site));
    DirectorAnswer answer = drained;
    var progress = new WaitProgress(context.terminal().err()::println);
    while (end - System.nanoTime() > 0) {
      ServerWaitAnswer clients =
          DaemonQuestion.ask(context.runtime(), request, ServerWaitAnswer.class);
      answer = drained.after(site, clients);
      if (clients.done() || clients.futile()) {
        break;
      }
      progress.show(clients.waitingFor());
    }
    return answer;
  }

  /** The exit status for an answer. */
  public static int status(DirectorAnswer answer) {
    return switch (answer.result()) {
      case REFUSED -> ExitCode.NO;
      case NOBODY -> ExitCode.FAILED;
      default -> ExitCode.OK;
    };
  }

  static DirectorAnswer ask(Verb.Context context, Request request) {
    return DaemonQuestion.ask(context.runtime(), request, DirectorAnswer.class);
  }

  static String text(DirectorAnswer answer, boolean back, @Nullable String site) {
    if (site == null || !Set.of(MoveResult.DONE, MoveResult.POSSIBLE).contains(answer.result())) {
      return text(answer, back);
    }
    boolean tried = answer.result() == MoveResult.POSSIBLE;
    List<String> lines = new ArrayList<>();
    answer.announced().forEach(one -> lines.add(text(one, answer.result(), back)));
    if (answer.connections() != null) {
      lines.add(answer.connections());
    }
    if (answer.reason() != null) {
      lines.add(answer.reason());
    }
    lines.add(
        "site "
            + site
            + (back
                ? tried ? " would no longer be drained" : " is no longer drained"
                : tried
                    ? " would be drained"
                    : " is drained until 'sluice undrain site " + site + "'"));
    return String.join("\n", lines);
  }

  /** The answer, a line for each instance or group. */
  static String text(DirectorAnswer answer, boolean back) {
    return lines(answer, back, "'sluice undrain director'");
  }

  /** The same, with what ends the standby. */
  public static String lines(DirectorAnswer answer, boolean back, String until) {
    String moves =
        Stream.concat(
                answer.moves().stream().map(move -> text(move, back)),
                answer.announced().stream().map(one -> text(one, answer.result(), back)))
            .collect(Collectors.joining("\n"));
    String end =
        switch (answer.result()) {
          case REFUSED -> answer.reason() == null ? "nothing was changed" : answer.reason();
          case DONE, BEGUN ->
              back
                  ? ""
                  : (moves.isEmpty() ? "this director had no VIP to move; " : "")
                      + "this director stays drained until "
                      + until;
          default -> answer.reason() == null ? "" : answer.reason();
        };
    String connections = answer.connections() == null ? "" : answer.connections();
    return String.join("\n", Stream.of(moves, connections, end).filter(s -> !s.isEmpty()).toList());
  }

  private static String text(DirectorAnswer.Announced one, MoveResult result, boolean back) {
    if (result == MoveResult.REFUSED) {
      return one.address() + " cannot go: " + one.obstacle();
    }
    if (one.state() == RouteState.WITHDRAWN) {
      return one.address() + " is not announced here; sluice why vip " + one.address();
    }
    boolean tried = result == MoveResult.POSSIBLE;
    if (tried && back) {
      return one.address() + " would no longer be drained";
    }
    return one.address()
        + (tried ? " would be" : " is")
        + " announced as "
        + one.state().word()
        + (back
            ? ""
            : one.others().isEmpty()
                ? "; its clients stay unless routers learn a route to another director"
                : "; its clients go to " + String.join(", ", one.others()));
  }

  private static String text(SwitchoverAnswer move, boolean back) {
    String names = String.join(", ", move.instances());
    Double took = move.tookMs();
    String master = back ? "this director" : String.valueOf(move.master());
    return switch (move.result()) {
      case DONE ->
          master
              + " is MASTER of "
              + names
              + (took == null ? "" : String.format(Locale.ROOT, " after %.0f ms", took));
      case BEGUN -> "the other directors were asked to take over " + names;
      case POSSIBLE ->
          names
              + (back
                  ? " would no longer be drained"
                  : move.master() == null
                      ? " would be released, for any other director to take over: " + move.reason()
                      : " would go to " + move.master());
      case REFUSED -> names + " cannot go: " + move.reason();
      default -> names + ": " + move.reason();
    };
  }
}
