package dev.sluice.cli.status;

import dev.sluice.api.status.SiteReport;
import dev.sluice.cli.text.TextTable;
import java.util.List;
import java.util.Locale;

/** The site in {@code status}. */
final class SiteText {
  private static final int MOST_ADDRESSES = 5;

  private SiteText() {}

  /** A line for each site, and one for each address that name servers shall not give out. */
  static String status(SiteReport site) {
    var table = new TextTable("  ");
    boolean drained = site.state().equals("drained");
    table.row(
        site.name(),
        site.state().toUpperCase(Locale.ROOT),
        drained ? "here, until 'sluice undrain site " + site.name() + "'" : "here");
    for (SiteReport.Other other : site.others()) {
      table.row(
          other.name(),
          other.drained() ? "DRAINED" : "",
          other.directors().isEmpty()
              ? "no director is reachable"
              : String.join(", ", other.directors()));
    }
    var text = new StringBuilder(table.text());
    List<SiteReport.Address> down =
        site.addresses().stream().filter(a -> !a.healthy() && !drained).toList();
    down.stream()
        .limit(MOST_ADDRESSES)
        .forEach(a -> text.append("  " + a.address() + " is DOWN: " + a.reason() + "\n"));
    if (down.size() > MOST_ADDRESSES) {
      text.append("  and ").append(down.size() - MOST_ADDRESSES).append(" more\n");
    }
    return text.toString();
  }
}
