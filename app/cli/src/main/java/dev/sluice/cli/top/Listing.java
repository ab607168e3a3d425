package dev.sluice.cli.top;

import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.cli.top.ServiceLine.Fault;
import dev.sluice.cli.top.Traffic.Place;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The services as a list to move about in. A selected line stays selected wherever it moves to, and
 * the list shows another part of itself only if that line would leave the screen. Until one is
 * selected it shows its beginning, where the trouble is.
 */
final class Listing {
  private final Set<String> open = new HashSet<>();
  private final Sorting.Loads loads = new Sorting.Loads();
  private List<ServiceLine> services = List.of();

  /** Of open services, as they were when they were last on the screen. */
  private final Map<String, List<Real>> servers = new HashMap<>();

  private List<Row> rows = List.of();
  private Sorting sorting = Sorting.TROUBLE;
  private boolean faultsOnly;
  private String filter = "";
  private @Nullable Place selected;
  private int first;
  private int height = 1;

  /** A line of the list. */
  sealed interface Row {
    /** What it is about. */
    Place place();

    /** A service. */
    record OfService(ServiceLine service) implements Row {
      @Override
      public Place place() {
        return Place.of(service.name());
      }
    }

    /** A server of an open service. */
    record OfServer(String service, Real server) implements Row {
      @Override
      public Place place() {
        return Place.of(service, server);
      }
    }
  }

  /** Takes new answers. */
  void show(Reading reading, Traffic traffic) {
    services = reading.services();
    servers.putAll(reading.servers());
    loads.settle(services, traffic);
    int before = index();
    arrange();
    if (selected != null && index() < 0) {
      select(before);
      keepInSight();
    }
  }

  /** Has so many lines from now on. */
  void resize(int lines) {
    height = Math.max(1, lines);
    keepInSight();
  }

  private void arrange() {
    var next = new ArrayList<Row>();
    for (ServiceLine s : sorting.sort(services, loads)) {
      if ((!faultsOnly || s.fault() != Fault.NONE) && matches(s)) {
        next.add(new Row.OfService(s));
        if (open.contains(s.name())) {
          servers
              .getOrDefault(s.name(), List.of())
              .forEach(server -> next.add(new Row.OfServer(s.name(), server)));
        }
      }
    }
    rows = List.copyOf(next);
    keepInSight();
  }

  private boolean matches(ServiceLine s) {
    return filter.isEmpty()
        || has(s.label())
        || has(s.servers())
        || has(s.serverNames())
        || has(s.state().word())
        || has(s.trouble());
  }

  private boolean has(String text) {
    return text.toLowerCase(Locale.ROOT).contains(filter);
  }

  private int index() {
    for (int i = 0; selected != null && i < rows.size(); i++) {
      if (rows.get(i).place().equals(selected)) {
        return i;
      }
    }
    return -1;
  }

  private void select(int index) {
    selected = rows.isEmpty() ? null : rows.get(Math.clamp(index, 0, rows.size() - 1)).place();
  }

  private void keepInSight() {
    int at = index();
    first = Math.clamp(first, 0, Math.max(0, rows.size() - height));
    if (at < 0) {
      first = 0;
    } else {
      first = Math.clamp(first, at - height + 1, at);
    }
  }

  /** Selects the line so many further down; the first step leads to the first one. */
  void move(int lines) {
    int at = index();
    select(at < 0 && lines == 1 ? 0 : Math.max(at, 0) + lines);
    keepInSight();
  }

  /** The selected line; if there is none, the first one is from now on. Null: the list is empty. */
  @Nullable Row choose() {
    if (index() < 0) {
      select(0);
    }
    return selected();
  }

  /** Null: none is. */
  @Nullable Row selected() {
    int at = index();
    return at < 0 ? null : rows.get(at);
  }

  /** Selects nothing; answers whether something was. */
  boolean release() {
    boolean was = selected != null;
    selected = null;
    keepInSight();
    return was;
  }

  /** Shows the servers of the selected service, or hides them; answers whether to ask for them. */
  boolean toggle() {
    Row row = choose();
    if (row == null) {
      return false;
    }
    String service = row.place().service();
    if (open.remove(service)) {
      servers.remove(service);
      selected = Place.of(service);
      arrange();
      return false;
    }
    open.add(service);
    arrange();
    return true;
  }

  void sort() {
    sorting = sorting.next();
    arrange();
  }

  Sorting sorting() {
    return sorting;
  }

  void toggleFaults() {
    faultsOnly = !faultsOnly;
    arrange();
  }

  boolean faultsOnly() {
    return faultsOnly;
  }

  /** Shows only services that have this text. */
  void filter(String text) {
    filter = text.toLowerCase(Locale.ROOT);
    arrange();
  }

  String filter() {
    return filter;
  }

  /** The lines on the screen. */
  List<Row> visible() {
    return rows.subList(first, Math.min(rows.size(), first + height));
  }

  /** All lines. */
  List<Row> rows() {
    return rows;
  }

  /** The open services on the screen, whose servers are wanted. */
  List<String> wanted() {
    return visible().stream()
        .map(row -> row.place().service())
        .distinct()
        .filter(open::contains)
        .toList();
  }

  int lines() {
    return height;
  }
}
