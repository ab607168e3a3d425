package dev.sluice.cli.simulate.fabric;

import dev.sluice.announce.RouteClass;
import dev.sluice.cli.simulate.ConnectionReport;
import dev.sluice.cli.text.TextTable;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.preview.ConnectionCount.Fate;
import dev.sluice.sim.preview.Delays;
import dev.sluice.sim.preview.Fabric;
import dev.sluice.sim.preview.NamedFault;
import dev.sluice.sim.preview.Outcome;
import dev.sluice.sim.preview.Outcome.Finding;
import dev.sluice.sim.preview.Outcome.Period;
import dev.sluice.sim.preview.Outcome.Share;
import dev.sluice.sim.preview.Outcome.Spread;
import dev.sluice.sim.preview.RandomRuns;
import dev.sluice.sim.story.Time;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** The result in words. */
final class FabricText {
  private FabricText() {}

  static String of(Fabric fabric, Outcome outcome) {
    TextTable lines = new TextTable("");
    for (Outcome.Line line : outcome.lines()) {
      InetAddress address = line.address();
      lines.row(column(line.at()), address == null ? "*" : Addresses.text(address), line.text());
    }
    TextTable clients = new TextTable("  ");
    outcome
        .periods()
        .forEach((address, periods) -> {
          clients.heading(Addresses.text(address));
          for (Period period : periods) {
            clients.row(
                column(period.from()) + " - " + column(period.until()),
                carriers(period.spread()),
                remark(period, period.from() == 0));
          }
        });
    List<String> warnings = warnings(fabric, outcome);
    return String.join(
        "\n",
        head(fabric),
        lines.text(),
        clients.text()
            + new ConnectionReport(outcome.connections(), fabric.clients().omitted()).text(),
        warnings.isEmpty() ? "no warnings\n" : "warnings\n" + indented(warnings));
  }

  /**
   * Of many runs.
   *
   * @param always options that each run was played with
   */
  static String of(Fabric fabric, RandomRuns search, String always) {
    var text = new StringBuilder(head(fabric));
    text.append(
        "\n%d runs with %d faults; in %d the maglev tables differed for a time\n"
            .formatted(search.runs(), search.faults(), search.skewed()));
    RandomRuns.Example slowest = search.slowest();
    if (slowest != null) {
      text.append("the longest outage while a director could serve: ")
          .append(seconds(slowest.longestOutage()))
          .append("\n  ")
          .append(options(slowest, always))
          .append('\n');
    }
    text.append(connections(fabric, search, always));
    if (search.examples().isEmpty()) {
      text.append("\nno outage lasted longer than the delays above while a director could serve\n");
    }
    for (RandomRuns.Example example : search.examples()) {
      text.append(
              example.uncarried()
                  ? "\nin %d runs no director served an address".formatted(search.uncarried())
                  : "\nin %d runs some clients were not served".formatted(search.partly()))
          .append(" for longer than the delays above, for example with\n  ")
          .append(options(example, always))
          .append('\n')
          .append(indented(example.outcome().findings().stream().map(FabricText::words).toList()));
    }
    List<String> unplayed = unplayed(fabric);
    return text + (unplayed.isEmpty() ? "" : "\nwarnings\n" + indented(unplayed));
  }

  private static String connections(Fabric fabric, RandomRuns search, String always) {
    var text = new StringBuilder();
    if (!fabric.clients().targets().isEmpty()) {
      text.append(
          "connections: %d kept, %d reset, %d lost\n"
              .formatted(
                  search.connections(Fate.KEPT),
                  search.connections(Fate.RESET),
                  search.connections(Fate.LOST)));
    }
    RandomRuns.Example costliest = search.costliest();
    if (costliest != null) {
      text.append(
          "most connections broken in one run: %d\n  %s\n"
              .formatted(costliest.broken(), options(costliest, always)));
    }
    fabric.clients().omitted().forEach(sentence -> text.append(sentence).append('\n'));
    return text.toString();
  }

  /** What plays the run again, after the names of the files. */
  static String options(RandomRuns.Example example, String always) {
    return "--announced --seed "
        + example.seed()
        + always
        + example.drawn().stream().map(FabricText::option).collect(Collectors.joining());
  }

  private static String option(NamedFault fault) {
    return " %s %s@%s%s"
        .formatted(
            fault.kind().option(),
            fault.who(),
            time(fault.from()),
            fault.until() == Time.NEVER ? "" : ".." + time(fault.until()));
  }

  private static String time(long nanos) {
    return BigDecimal.valueOf(nanos, 9).stripTrailingZeros().toPlainString() + "s";
  }

  static List<String> warnings(Fabric fabric, Outcome outcome) {
    List<String> warnings = new ArrayList<>(unplayed(fabric));
    outcome.findings().forEach(finding -> warnings.add(words(finding)));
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

  /** What the files have and the simulation has not. */
  static List<String> unplayed(Fabric fabric) {
    return fabric.directors().stream()
        .flatMap(d -> d.pools().stream())
        .filter(pool -> !pool.sources().isEmpty())
        .map(VirtualServer::key)
        .distinct()
        .map(service -> service + ": servers from DNS or files are not simulated; add static ones")
        .toList();
  }

  private static String head(Fabric fabric) {
    TextTable directors = new TextTable("");
    for (Fabric.Director d : fabric.directors()) {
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
            .row(seconds(Delays.SESSION), "until its BGP session is back")
            .row(seconds(longest(fabric, Delays::lease)), "until a dead daemon's leases end")
            .row(seconds(longest(fabric, Delays::checks)), "until checks detect a server's state")
            .row(
                seconds(longest(fabric, Delays::announcing)),
                "from the check's result to the announcement")
            .text();
  }

  static long longest(Fabric fabric, ToLongFunction<Delays> which) {
    return fabric.directors().stream()
        .map(Fabric.Director::delays)
        .mapToLong(which)
        .max()
        .orElse(0);
  }

  private static String carriers(Spread spread) {
    if (spread.nobody()) {
      return "nobody";
    }
    RouteClass of = spread.shares().getFirst().of();
    return names(spread, true) + (of == RouteClass.UP ? "" : " as " + RouteClass.word(of));
  }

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

  private static String words(Finding finding) {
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

  private static String column(long nanos) {
    return String.format(Locale.ROOT, "%8.3f s", nanos / 1e9);
  }

  private static String seconds(long nanos) {
    return column(nanos).strip();
  }
}
