package dev.sluice.cli.status;

import dev.sluice.api.status.FloatingReport;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.TextTable;
import java.time.Instant;
import java.util.List;

/**
 * Formats the section <i>Floating addresses</i> of {@code sluice status}. A floating address is a
 * cloud provider's address, which sluice moves between hosts through the provider's API.
 */
final class FloatingAddressFormatter {
  private FloatingAddressFormatter() {}

  /** Returns a line for each address, with its state, the host that has it, and the provider. */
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
