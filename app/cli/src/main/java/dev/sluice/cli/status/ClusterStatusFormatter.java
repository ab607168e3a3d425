package dev.sluice.cli.status;

import dev.sluice.api.status.ClusterReport;
import dev.sluice.cli.text.ClientRatesFormatter;
import dev.sluice.cli.text.TextTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Formats the table of all directors, for {@code sluice status} and {@code get directors}. */
final class ClusterStatusFormatter {
  private static final String UNKNOWN = "-";

  private final TextTable table = new TextTable("  ");
  private final boolean hasSites;

  private ClusterStatusFormatter(boolean hasSites) {
    this.hasSites = hasSites;
  }

  /** Returns a row for each director, and a sum for each site that has several. */
  static String of(ClusterReport cluster) {
    var text = new ClusterStatusFormatter(!cluster.sites().isEmpty());
    text.row("NAME", "SITE", "STATE", "VERSION", "REVISION", "SERVED/S", "FAILED/S", "REASON");
    List<ClusterReport.Director> all = cluster.directors();
    all.stream().filter(director -> director.site() == null).forEach(text::director);
    for (ClusterReport.Site site : cluster.sites()) {
      var members = all.stream().filter(director -> site.name().equals(director.site())).toList();
      members.forEach(text::director);
      if (members.size() > 1) {
        text.row("(sum)", site.name(), "", "", "", served(site.clients()), failed(site.clients()));
      }
    }
    return text.table.text();
  }

  private void director(ClusterReport.Director director) {
    row(
        director.name(),
        Objects.toString(director.site(), UNKNOWN),
        director.state().toUpperCase(Locale.ROOT),
        Objects.toString(director.version(), UNKNOWN),
        Objects.toString(director.revision(), UNKNOWN),
        served(director.clients()),
        failed(director.clients()),
        director.reason());
  }

  private void row(String name, String site, String... others) {
    List<String> cells = new ArrayList<>(hasSites ? List.of(name, site) : List.of(name));
    cells.addAll(List.of(others));
    table.row(cells.toArray(String[]::new));
  }

  /** As in the dashboard, a question mark stands for outcomes that sluice cannot see. */
  private static String served(ClusterReport.@Nullable Rates rates) {
    return rates == null
        ? UNKNOWN
        : ClientRatesFormatter.rate(rates.servedPerSecond() + rates.unverifiedPerSecond())
            + (rates.unverifiedPerSecond() > 0 ? "?" : "");
  }

  private static String failed(ClusterReport.@Nullable Rates rates) {
    return rates == null ? UNKNOWN : ClientRatesFormatter.rate(rates.failedPerSecond());
  }
}
