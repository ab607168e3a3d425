package dev.sluice.cli.status;

import dev.sluice.api.status.AnnounceReport;
import dev.sluice.api.status.RouteState;
import dev.sluice.api.why.Why;
import dev.sluice.api.why.WhyAnnounced;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.ProblemAndSymptomFormatter;
import dev.sluice.cli.text.RemedyDeduplicator;
import dev.sluice.cli.text.TextTable;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Formats the state of announced addresses, which are the VIPs that BIRD or FRR advertise to
 * routers. It is used by {@code sluice status}, {@code sluice get vips} and {@code sluice why vip}.
 */
public final class AnnouncedAddressFormatter {
  private AnnouncedAddressFormatter() {}

  /**
   * Returns the section for {@code sluice status}: a line for each address, and then a line for
   * each session of the routing daemon.
   */
  static String status(AnnounceReport report, Instant now) {
    var sessions = new TextTable("  ");
    for (AnnounceReport.Session s : report.sessions()) {
      sessions.row(report.routingDaemon() + " session " + s.name(), s.state());
    }
    return addresses(report, now) + sessions.text();
  }

  /**
   * Returns one line per address. The line of an address that does not attract clients ends with
   * the reason.
   */
  public static String addresses(@Nullable AnnounceReport report, Instant now) {
    if (report == null) {
      return "";
    }
    var table = new TextTable("  ");
    for (AnnounceReport.Address a : report.addresses()) {

      table.row(
          a.address(),
          a.state().name(),
          HumanUnits.since(a.since(), now),
          a.exportedTo().isEmpty()
              ? "not exported"
              : "to "
                  + String.join(" ", a.exportedTo())
                  + (a.aggregate() == null ? "" : " in " + a.aggregate()),
          a.others().isEmpty() ? "" : "also by " + String.join(" ", a.others()),
          a.state().wantsClients() ? "" : a.reason());
    }
    return table.text();
  }

  /**
   * Returns the output of {@code why vip}: the address's state, each condition of the announcement,
   * and the history.
   */
  public static String why(WhyAnnounced why, Instant now) {
    AnnounceReport.Address a = why.announced();
    boolean withdrawn = a.state() == RouteState.WITHDRAWN;
    var text =
        new StringBuilder(a.address())
            .append(withdrawn ? " is withdrawn" : " is announced as " + a.state().wireName())
            .append(" for ")
            .append(HumanUnits.since(a.since(), now))
            .append(": ")
            .append(a.reason())
            .append(withdrawn || !a.exportedTo().isEmpty() ? "" : "; but it is not exported")
            .append('\n')
            .append(
                ProblemAndSymptomFormatter.symptomParagraphs(
                    why.signs(), "  ! ", new RemedyDeduplicator()))
            .append('\n');
    var terms = new TextTable("");
    for (Why.Term term : why.chain()) {
      terms.row((term.decides() ? "  > " : "    ") + term.name(), term.text());
      if (term.remedy() != null) {
        terms.row("", "remedy: " + term.remedy());
      }
    }
    text.append(terms.text());
    if (!why.history().isEmpty()) {
      var history = new TextTable("  ");
      why.history()
          .forEach(c ->
              history.row(c.at(), c.from().wireName() + " -> " + c.to().wireName(), c.cause()));
      text.append("\nHistory, newest first\n").append(history.text());
    }
    return text.toString();
  }
}
