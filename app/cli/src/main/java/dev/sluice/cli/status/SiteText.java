package dev.sluice.cli.status;

import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.SiteRole;
import dev.sluice.cli.text.TextTable;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The sites in {@code status}. */
final class SiteText {
  private static final int MOST_ADDRESSES = 5;

  private SiteText() {}

  /** A line for each site, and one for each address that name servers shall not give out. */
  static String status(SiteReport site) {
    var table = new TextTable("  ");
    boolean drained = site.state() == SiteRole.DRAINED;
    for (SiteReport.Line one : site.sites()) {
      table.row(one.name(), one.state().name(), servers(one), remarks(one));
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

  private static String servers(SiteReport.Line site) {
    Integer all = site.servers();
    if (all == null) {
      return "";
    }
    return all == 0
        ? "no servers"
        : site.serversUp() + " of " + all + (all == 1 ? " server up" : " servers up");
  }

  private static String remarks(SiteReport.Line site) {
    String silent = names(site, false);
    String meaning =
        switch (site.state()) {
          case DRAINED -> "until 'sluice undrain site " + site.name() + "'";
          case UNKNOWN -> "its older version of sluice reports no details";
          default -> Boolean.FALSE.equals(site.healthy()) ? "clients should use other sites" : "";
        };
    return Stream.of(names(site, true), silent.isEmpty() ? "" : "no answer from " + silent, meaning)
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining("; "));
  }

  private static String names(SiteReport.Line site, boolean reachable) {
    return site.directors().stream()
        .filter(director -> director.reachable() == reachable)
        .map(SiteText::name)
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
