package dev.sluice.cli.status;

import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.SiteRole;
import dev.sluice.cli.text.TextTable;
import dev.sluice.linux.Wording;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats the section <i>Sites</i> of {@code sluice status}. A site consists of the directors and
 * servers of one data center. Each line shows a site's state, its number of healthy servers, and
 * its directors.
 */
final class SiteStatusFormatter {
  private static final int MAX_ADDRESSES = 5;

  private SiteStatusFormatter() {}

  /**
   * Returns one line per site, followed by the addresses that are down here, which name servers
   * should not hand out.
   */
  static String status(SiteReport site) {
    var table = new TextTable("  ");
    boolean drained = site.state() == SiteRole.DRAINED;
    for (SiteReport.Line line : site.sites()) {
      table.row(line.name(), line.state().name(), servers(line), remarks(line));
    }
    var text = new StringBuilder(table.text());
    List<SiteReport.Address> down =
        site.addresses().stream().filter(a -> !a.healthy() && !drained).toList();
    down.stream()
        .limit(MAX_ADDRESSES)
        .forEach(a -> text.append("  " + a.address() + " is DOWN: " + a.reason() + "\n"));
    if (down.size() > MAX_ADDRESSES) {
      text.append("  and ").append(down.size() - MAX_ADDRESSES).append(" more\n");
    }
    return text.toString();
  }

  private static String servers(SiteReport.Line site) {
    Integer all = site.servers();
    if (all == null) {
      return "";
    }
    return all == 0
        ? "no servers"
        : site.serversUp() + " of " + Wording.count(all, "server") + " up";
  }

  private static String remarks(SiteReport.Line site) {
    String silent = names(site, false);
    String meaning =
        switch (site.state()) {
          case DRAINED -> "until 'sluice undrain site " + site.name() + "'";
          case UNKNOWN -> "its older version of sluice reports no details";
          case BORROWING ->
              Boolean.FALSE.equals(site.healthy())
                  ? "also down: clients should use other sites"
                  : "";
          default -> Boolean.FALSE.equals(site.healthy()) ? "clients should use other sites" : "";
        };
    return Stream.of(names(site, true), silent.isEmpty() ? "" : "no answer from " + silent, meaning)
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining("; "));
  }

  private static String names(SiteReport.Line site, boolean reachable) {
    return site.directors().stream()
        .filter(director -> director.reachable() == reachable)
        .map(SiteStatusFormatter::name)
        .collect(Collectors.joining(", "));
  }

  private static String name(SiteReport.Director director) {
    String name = director.name();
    if (name == null) {
      return Objects.requireNonNullElse(director.address(), "this director");
    }
    return director.here() ? name + " (here)" : name;
  }
}
