package dev.sluice.cli.simulate.fabric;

import dev.sluice.announce.RouteClass;
import dev.sluice.cli.simulate.SimulatedConnectionReport;
import dev.sluice.cli.text.TextTable;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.preview.BgpSimulationResult;
import dev.sluice.sim.preview.BgpSimulationResult.Finding;
import dev.sluice.sim.preview.BgpSimulationResult.Period;
import dev.sluice.sim.preview.BgpSimulationResult.Share;
import dev.sluice.sim.preview.BgpSimulationResult.Spread;
import dev.sluice.sim.preview.BgpTopology;
import dev.sluice.sim.preview.CommandLineFault;
import dev.sluice.sim.preview.RandomRunSummary;
import dev.sluice.sim.preview.ReactionTimeBounds;
import dev.sluice.sim.preview.VipConnectionTally.EndState;
import dev.sluice.sim.scenario.SimulationTime;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Formats the result of a {@link FabricSimulation}, which simulates directors that announce their
 * VIPs as routes, as text. For one run it prints the timeline, and which directors get each
 * address's clients. For many random runs it prints statistics, and the options that reproduce the
 * worst cases.
 */
final class FabricTextFormatter {
  private FabricTextFormatter() {}

  /** Formats the result of a single run. */
  static String of(BgpTopology fabric, BgpSimulationResult outcome) {
    TextTable lines = new TextTable("");
    for (BgpSimulationResult.Line line : outcome.lines()) {
      InetAddress address = line.address();
      lines.row(
          timeColumn(line.at()), address == null ? "*" : Addresses.text(address), line.text());
    }
    TextTable clients = new TextTable("  ");
    outcome
        .periods()
        .forEach((address, periods) -> {
          clients.heading(Addresses.text(address));
          for (Period period : periods) {
            clients.row(
                timeColumn(period.from()) + " - " + timeColumn(period.until()),
                servingDirectors(period.spread()),
                remark(period, period.from() == 0));
          }
        });
    List<String> warnings = warnings(fabric, outcome);
    return String.join(
        "\n",
        directorsAndDelays(fabric),
        lines.text(),
        clients.text()
            + new SimulatedConnectionReport(outcome.connections(), fabric.clients().omitted())
                .text(),
        warnings.isEmpty() ? "no warnings\n" : "warnings\n" + indented(warnings));
  }

  /**
   * Formats the result of many random runs.
   *
   * @param commonOptions the options that applied to every run
   */
  static String of(BgpTopology fabric, RandomRunSummary search, String commonOptions) {
    var text = new StringBuilder(directorsAndDelays(fabric));
    text.append(
        "\n%d runs with %d faults; in %d the maglev tables differed for a time\n"
            .formatted(search.runs(), search.faults(), search.skewed()));
    RandomRunSummary.Example slowest = search.slowest();
    if (slowest != null) {
      text.append("the longest outage while a director could serve: ")
          .append(seconds(slowest.maxOutage()))
          .append("\n  ")
          .append(options(slowest, commonOptions))
          .append('\n');
    }
    text.append(connections(fabric, search, commonOptions));
    if (search.examples().isEmpty()) {
      text.append("\nno outage lasted longer than the delays above while a director could serve\n");
    }
    for (RandomRunSummary.Example example : search.examples()) {
      text.append(
              example.uncarried()
                  ? "\nin %d runs no director served an address".formatted(search.uncarried())
                  : "\nin %d runs some clients were not served".formatted(search.partly()))
          .append(" for longer than the delays above, for example with\n  ")
          .append(options(example, commonOptions))
          .append('\n')
          .append(
              indented(
                  example.outcome().findings().stream()
                      .map(FabricTextFormatter::describe)
                      .toList()));
    }
    List<String> unplayed = notSimulated(fabric);
    return text + (unplayed.isEmpty() ? "" : "\nwarnings\n" + indented(unplayed));
  }

  private static String connections(
      BgpTopology fabric, RandomRunSummary search, String commonOptions) {
    var text = new StringBuilder();
    if (!fabric.clients().targets().isEmpty()) {
      text.append(
          "connections: %d kept, %d reset, %d lost\n"
              .formatted(
                  search.connections(EndState.KEPT),
                  search.connections(EndState.RESET),
                  search.connections(EndState.LOST)));
    }
    RandomRunSummary.Example costliest = search.costliest();
    if (costliest != null) {
      text.append(
          "most connections broken in one run: %d\n  %s\n"
              .formatted(costliest.broken(), options(costliest, commonOptions)));
    }
    fabric.clients().omitted().forEach(sentence -> text.append(sentence).append('\n'));
    return text.toString();
  }

  /** Returns the options that reproduce a run, to be typed after the file names. */
  static String options(RandomRunSummary.Example example, String commonOptions) {
    return "--announced --seed "
        + example.seed()
        + commonOptions
        + example.drawn().stream().map(FabricTextFormatter::option).collect(Collectors.joining());
  }

  private static String option(CommandLineFault fault) {
    return " %s %s@%s%s"
        .formatted(
            fault.kind().option(),
            fault.who(),
            time(fault.from()),
            fault.until() == SimulationTime.NEVER ? "" : ".." + time(fault.until()));
  }

  private static String time(long nanos) {
    return BigDecimal.valueOf(nanos, 9).stripTrailingZeros().toPlainString() + "s";
  }

  static List<String> warnings(BgpTopology fabric, BgpSimulationResult outcome) {
    List<String> warnings = new ArrayList<>(notSimulated(fabric));
    outcome.findings().forEach(finding -> warnings.add(describe(finding)));
    outcome
        .periods()
        .forEach((address, periods) -> {
          if (!periods.isEmpty() && periods.getLast().spread().skewed()) {
            warnings.add(
                Addresses.text(address)
                    + ": at the end the maglev tables differ: a client that moves to another director"
                    + " may get another server");
          }
        });
    return warnings;
  }

  /**
   * Returns a warning for each service with discovered servers, which the simulation does not
   * model.
   */
  static List<String> notSimulated(BgpTopology fabric) {
    return fabric.directors().stream()
        .flatMap(d -> d.pools().stream())
        .filter(pool -> !pool.sources().isEmpty())
        .map(VirtualServer::key)
        .distinct()
        .map(service -> service + ": servers from DNS or files are not simulated; add static ones")
        .toList();
  }

  private static String directorsAndDelays(BgpTopology fabric) {
    TextTable directors = new TextTable("");
    for (BgpTopology.Director d : fabric.directors()) {
      String addresses =
          d.announce().addresses().stream()
              .map(a -> Addresses.text(a.address()) + (a.backup() ? " backup" : ""))
              .collect(Collectors.joining(", "));
      if (fabric.sites().isEmpty()) {
        directors.row(d.name(), addresses);
      } else {
        directors.row(d.name(), d.site().isEmpty() ? "no site" : "site " + d.site(), addresses);
      }
    }
    return directors.text()
        + "\nexpected delays\n"
        + new TextTable("  ")
            .row(seconds(fabric.detectNanos()), "until routers detect a failed director (--detect)")
            .row(
                seconds(ReactionTimeBounds.BGP_SESSION_SETUP_NANOS),
                "until its BGP session is back")
            .row(
                seconds(maxDelay(fabric, ReactionTimeBounds::lease)),
                "until a dead daemon's leases end")
            .row(
                seconds(maxDelay(fabric, ReactionTimeBounds::checks)),
                "until checks detect a server's state")
            .row(
                seconds(maxDelay(fabric, ReactionTimeBounds::announcing)),
                "from the check's result to the announcement")
            .text();
  }

  static long maxDelay(BgpTopology fabric, ToLongFunction<ReactionTimeBounds> which) {
    return fabric.directors().stream()
        .map(BgpTopology.Director::delays)
        .mapToLong(which)
        .max()
        .orElse(0);
  }

  /**
   * Lists the directors that serve an address's clients, with the class of their routes unless that
   * is UP.
   */
  private static String servingDirectors(Spread spread) {
    if (spread.nobody()) {
      return "nobody";
    }
    RouteClass of = spread.shares().getFirst().of();
    return names(spread, true) + (of == RouteClass.UP ? "" : " as " + RouteClass.wireName(of));
  }

  /**
   * Describes what is wrong during a period, if anything. The first period is the startup, so it is
   * not called an outage.
   */
  private static String remark(Period period, boolean first) {
    Spread spread = period.spread();
    String millis = Math.round((period.until() - period.from()) / 1e6) + " ms";
    List<String> remarks = new ArrayList<>();
    if (spread.nobody()) {
      remarks.add(
          (first ? "" : "outage ")
              + millis
              + (spread.possible() ? "" : ", no director could serve"));
    } else if (spread.lost() > 0) {
      remarks.add(
          "%d%% of the clients go to %s and are not served for %s"
              .formatted(Math.round(spread.lost() * 100), names(spread, false), millis));
    }
    if (spread.skewed()) {
      remarks.add("their maglev tables differ");
    }
    return String.join("; ", remarks);
  }

  private static String names(Spread spread, boolean served) {
    return spread.shares().stream()
        .filter(share -> share.served() == served)
        .map(Share::director)
        .collect(Collectors.joining(", "));
  }

  private static String describe(Finding finding) {
    return "%s: from %s to %s %s: %s"
        .formatted(
            Addresses.text(finding.address()),
            seconds(finding.from()),
            seconds(finding.until()),
            finding.nobody() ? "no director announces it" : "a part of the clients gets no answer",
            finding.cause());
  }

  private static String indented(List<String> lines) {
    return lines.stream().map(line -> "  " + line + "\n").collect(Collectors.joining());
  }

  private static String timeColumn(long nanos) {
    return String.format(Locale.ROOT, "%8.3f s", nanos / 1e9);
  }

  private static String seconds(long nanos) {
    return timeColumn(nanos).strip();
  }
}
