package dev.sluice.cli.top;

import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.cli.top.TopRateCalculator.RowKey;
import dev.sluice.cli.top.TopServiceSummary.Fault;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The scrollable service list of {@code sluice top}. It holds the sort order, the filter, the
 * selection, the scroll position, and the services that are open, that is, expanded to show their
 * servers.
 *
 * <p>The selection follows its service or server when the rows are reordered. The list scrolls only
 * if the selected row would leave the screen. Without a selection it shows its first rows, where
 * the default order puts the services with problems. {@link TopViewModel} owns the list and uses it
 * on one thread.
 */
final class ScrollableServiceList {
  private final Set<String> expanded = new HashSet<>();
  private final ServiceSortOrder.DampedRates loads = new ServiceSortOrder.DampedRates();
  private List<TopServiceSummary> services = List.of();

  /**
   * The servers of each open service, from the last poll at which that service was on the screen.
   */
  private final Map<String, List<Real>> servers = new HashMap<>();

  private List<Row> rows = List.of();
  private ServiceSortOrder sorting = ServiceSortOrder.TROUBLE;
  private boolean faultsOnly;
  private String filter = "";
  private @Nullable RowKey selected;
  private int firstVisibleIndex;
  private int height = 1;

  /** A row of the list, which shows a service or a server. */
  sealed interface Row {
    /** Returns the key that identifies this row across updates. */
    RowKey key();

    /** The row of a service. */
    record OfService(TopServiceSummary service) implements Row {
      @Override
      public RowKey key() {
        return RowKey.of(service.name());
      }
    }

    /** The row of a real server, below its expanded service. */
    record OfServer(String service, Real server) implements Row {
      @Override
      public RowKey key() {
        return RowKey.of(service, server);
      }
    }
  }

  /** Updates the rows from a new sample. */
  void update(DaemonStatusSample sample, TopRateCalculator traffic) {
    services = sample.services();
    servers.putAll(sample.servers());
    loads.update(services, traffic);
    int before = selectedIndex();
    rebuildRows();
    if (selected != null && selectedIndex() < 0) {
      select(before);
      scrollToSelection();
    }
  }

  /** Sets the number of rows that fit on the screen. */
  void resize(int lines) {
    height = Math.max(1, lines);
    scrollToSelection();
  }

  private void rebuildRows() {
    var next = new ArrayList<Row>();
    for (TopServiceSummary s : sorting.sort(services, loads)) {
      if ((!faultsOnly || s.fault() != Fault.NONE) && matches(s)) {
        next.add(new Row.OfService(s));
        if (expanded.contains(s.name())) {
          servers
              .getOrDefault(s.name(), List.of())
              .forEach(server -> next.add(new Row.OfServer(s.name(), server)));
        }
      }
    }
    rows = List.copyOf(next);
    scrollToSelection();
  }

  private boolean matches(TopServiceSummary s) {
    return filter.isEmpty()
        || containsFilter(s.label())
        || containsFilter(s.servers())
        || containsFilter(s.serverNames())
        || containsFilter(s.state().wireName())
        || containsFilter(s.trouble());
  }

  private boolean containsFilter(String text) {
    return text.toLowerCase(Locale.ROOT).contains(filter);
  }

  private int selectedIndex() {
    for (int i = 0; selected != null && i < rows.size(); i++) {
      if (rows.get(i).key().equals(selected)) {
        return i;
      }
    }
    return -1;
  }

  private void select(int index) {
    selected = rows.isEmpty() ? null : rows.get(Math.clamp(index, 0, rows.size() - 1)).key();
  }

  private void scrollToSelection() {
    int at = selectedIndex();
    firstVisibleIndex = Math.clamp(firstVisibleIndex, 0, Math.max(0, rows.size() - height));
    if (at < 0) {
      firstVisibleIndex = 0;
    } else {
      firstVisibleIndex = Math.clamp(firstVisibleIndex, at - height + 1, at);
    }
  }

  /**
   * Moves the selection down by the given number of rows, or up if it is negative. Without a
   * selection, one step down selects the first row.
   */
  void move(int lines) {
    int at = selectedIndex();
    select(at < 0 && lines == 1 ? 0 : Math.max(at, 0) + lines);
    scrollToSelection();
  }

  /**
   * Returns the selected row, after selecting the first row if none is selected. Returns null if
   * the list is empty.
   */
  @Nullable Row ensureSelection() {
    if (selectedIndex() < 0) {
      select(0);
    }
    return selected();
  }

  /** Returns the selected row, or null if there is none. */
  @Nullable Row selected() {
    int at = selectedIndex();
    return at < 0 ? null : rows.get(at);
  }

  /** Clears the selection, and returns whether a row was selected. */
  boolean clearSelection() {
    boolean was = selected != null;
    selected = null;
    scrollToSelection();
    return was;
  }

  /**
   * Expands or collapses the selected service. Returns whether its servers must be requested from
   * the daemon.
   */
  boolean toggleExpanded() {
    Row row = ensureSelection();
    if (row == null) {
      return false;
    }
    String service = row.key().service();
    if (expanded.remove(service)) {
      servers.remove(service);
      selected = RowKey.of(service);
      rebuildRows();
      return false;
    }
    expanded.add(service);
    rebuildRows();
    return true;
  }

  void cycleSortOrder() {
    sorting = sorting.next();
    rebuildRows();
  }

  ServiceSortOrder sorting() {
    return sorting;
  }

  void toggleFaults() {
    faultsOnly = !faultsOnly;
    rebuildRows();
  }

  boolean faultsOnly() {
    return faultsOnly;
  }

  /**
   * Shows only the services whose name, servers, state or problem contain this text, ignoring case.
   */
  void filter(String text) {
    filter = text.toLowerCase(Locale.ROOT);
    rebuildRows();
  }

  String filter() {
    return filter;
  }

  /** Returns the rows that are on the screen. */
  List<Row> visible() {
    return rows.subList(firstVisibleIndex, Math.min(rows.size(), firstVisibleIndex + height));
  }

  /** Returns all rows that pass the filters, including those that are scrolled out of view. */
  List<Row> rows() {
    return rows;
  }

  /**
   * Returns the expanded services that are on the screen. The next poll must fetch their servers.
   */
  List<String> visibleExpandedServices() {
    return visible().stream()
        .map(row -> row.key().service())
        .distinct()
        .filter(expanded::contains)
        .toList();
  }

  int lines() {
    return height;
  }
}
