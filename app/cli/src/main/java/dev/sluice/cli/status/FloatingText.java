package dev.sluice.cli.status;

import dev.sluice.api.status.FloatingReport;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.TextTable;
import java.time.Instant;
import java.util.List;

/** Floating addresses for people. */
final class FloatingText {
  private FloatingText() {}

  /** A line for each address. */
  static String status(List<FloatingReport> addresses, Instant now) {
    var table = new TextTable("  ");
    for (FloatingReport a : addresses) {
      String since = a.since();
      table.row(
          a.address(),
          a.state().name(),
          a.holderText() + (since == null ? "" : " for " + HumanUnits.since(since, now)),
          a.provider());
    }
    return table.text();
  }
}
