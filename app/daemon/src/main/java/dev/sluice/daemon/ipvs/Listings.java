package dev.sluice.daemon.ipvs;

import dev.sluice.api.PagedList;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsRules;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.ipvs.ListingOrder;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.ipvs.table.KernelRules;
import dev.sluice.director.event.ServerNames;
import dev.sluice.director.manual.IpvsMapping;
import dev.sluice.director.manual.ManualRuleTable;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.report.source.CoreTurns;
import dev.sluice.report.source.ServiceFacts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The table and the connections as ipvsadm lists them, made a page at a time while they are read:
 * neither lies in memory, and neither keeps the core thread.
 */
final class Listings {
  /** Services and servers of a page: a millisecond of the core thread. */
  private static final int PAGE = 500;

  private final ServiceFacts services;
  private final Estimators estimators;
  private final CoreTurns core;

  Listings(ServiceFacts services, Estimators estimators, CoreTurns core) {
    this.services = services;
    this.estimators = estimators;
    this.core = core;
  }

  /** A server of a service. */
  record Place(VirtualServer.Key service, RealKey real) {}

  /** A service, and what was written of it by hand; null: the configuration's. */
  private record Entry(ServiceTable.Service service, IpvsRules.@Nullable Rule rule) {
    IpvsKey key() {
      return rule == null ? IpvsMapping.key(service.key()) : rule.service().key();
    }
  }

  /**
   * The services; to be asked on the core thread, and read on any other.
   *
   * @param only the only service wanted; null: all
   * @param sorted in the order of ipvsadm's lists, not in that of their creation
   * @param persistent templates by server; empty: nobody wants to know
   */
  IpvsTable table(
      @Nullable IpvsKey only,
      boolean sorted,
      ManualRuleTable byHand,
      IpvsChange.Timeouts timeouts,
      Map<Place, Long> persistent) {
    List<Entry> entries = entries(byHand);
    if (only != null) {
      VirtualServer.Key key = IpvsMapping.key(only);
      entries.removeIf(e -> !e.service().key().equals(key));
    }
    // The reader sorts, not the core thread.
    Iterable<List<Entry>> pages =
        () -> pages(sorted ? ListingOrder.services(entries, Entry::key) : entries).iterator();
    return new IpvsTable(
        services.connectionTableSize(),
        timeouts,
        new PagedList<>(pages, page -> core.take(() -> listed(page, persistent))),
        List.of());
  }

  /** All that the kernel's IPVS has, or one service of it; from any thread but the core's. */
  IpvsTable ofKernel(@Nullable IpvsKey only) {
    Set<VirtualServer.Key> configured =
        core.take(() ->
            services.view().given().services().stream()
                .map(ServiceTable.Service::key)
                .filter(services.view()::configured)
                .collect(Collectors.toSet()));
    try (KernelRules kernel = KernelRules.open()) {
      return kernel.table(only, key -> !configured.contains(IpvsMapping.key(key)));
    }
  }

  private List<Entry> entries(ManualRuleTable byHand) {
    var entries = new ArrayList<Entry>();
    for (ServiceTable.Service s : services.view().given().services()) {
      entries.add(
          new Entry(
              s,
              services.view().configured(s.key())
                  ? null
                  : byHand.rule(IpvsMapping.key(s.key())).orElse(null)));
    }
    for (IpvsRules.Rule rule : byHand.rules()) {
      if (rule.service().scheduler().equals("none")
          && !services.view().configured(IpvsMapping.key(rule.service().key()))) {
        entries.add(new Entry(IpvsMapping.service(rule), rule));
      }
    }
    return entries;
  }

  private static List<List<Entry>> pages(List<Entry> entries) {
    var pages = new ArrayList<List<Entry>>();
    int from = 0;
    int size = 0;
    for (int i = 0; i < entries.size(); i++) {
      size += 1 + entries.get(i).service().reals().size();
      if (size >= PAGE || i == entries.size() - 1) {
        pages.add(entries.subList(from, i + 1));
        from = i + 1;
        size = 0;
      }
    }
    return pages;
  }

  private List<IpvsTable.Service> listed(List<Entry> page, Map<Place, Long> persistent) {
    Plane plane = services.plane();
    var counted = new HashMap<VirtualServer.Key, Plane.ServiceCounters>();
    if (plane != null) {
      var keys = page.stream().map(e -> e.service().key()).collect(Collectors.toSet());
      plane.counters(keys).forEach(c -> counted.put(c.key(), c));
    }
    return page.stream()
        .map(e -> listed(e.service(), e.rule(), counted.get(e.service().key()), persistent))
        .toList();
  }

  private IpvsTable.Service listed(
      ServiceTable.Service s,
      IpvsRules.@Nullable Rule rule,
      Plane.@Nullable ServiceCounters counted,
      Map<Place, Long> persistent) {
    var reals = new HashMap<RealKey, Plane.RealCounters>();
    if (counted != null) {
      counted.reals().forEach(r -> reals.put(r.key(), r));
    }
    var servers = new ArrayList<IpvsTable.Server>();
    for (ServiceTable.Real r : s.reals()) {
      Plane.RealCounters c = reals.get(r.key());
      servers.add(
          new IpvsTable.Server(
              IpvsMapping.server(r),
              c == null ? 0 : c.active(),
              c == null ? 0 : c.inactive(),
              persistent.isEmpty() ? 0 : persistent.getOrDefault(new Place(s.key(), r.key()), 0L),
              c == null
                  ? IpvsTable.Statistics.ZERO
                  : estimators.real(s.key(), r.key(), c.counters())));
    }
    return new IpvsTable.Service(
        rule == null ? IpvsMapping.service(s) : rule.service(),
        rule != null,
        counted == null
            ? IpvsTable.Statistics.ZERO
            : estimators.service(s.key(), counted.counters()),
        servers);
  }

  /** Templates by the server that they lead to; from any thread but the core's. */
  Map<Place, Long> templates() {
    var found = new HashMap<Place, Long>();
    for (Plane.Connection c : entries(true)) {
      found.merge(new Place(c.service(), c.real()), 1L, Long::sum);
    }
    return found;
  }

  /** Every connection; to be read on any thread but the core's. */
  List<IpvsTable.Connection> connections() {
    NameLookup names = services.view().names();
    return new PagedList<>(
        entries(false), c -> List.of(listed(c, names.of(c.service(), c.real()))));
  }

  private static IpvsTable.Connection listed(Plane.Connection c, ServerNames names) {
    VirtualServer.Key key = c.service();
    return new IpvsTable.Connection(
        key.mark() != 0 ? "IP" : key.protocol().name(),
        c.expiresInSeconds(),
        c.state(),
        Addresses.text(c.client()),
        c.clientPort(),
        Addresses.text(key.address()),
        key.port(),
        Addresses.text(c.real().address()),
        c.real().port(),
        c.call() == null ? null : "sip",
        c.call(),
        names.service(),
        names.real());
  }

  private List<Plane.Connection> entries(boolean templates) {
    return new PagedList<>(() -> new Walk(templates), Plane.Page::connections);
  }

  /** From one end of the connection table to the other. */
  private final class Walk implements Iterator<Plane.Page> {
    private final boolean templates;
    private long at;

    Walk(boolean templates) {
      this.templates = templates;
    }

    @Override
    public boolean hasNext() {
      return at >= 0;
    }

    @Override
    public Plane.Page next() {
      Plane plane = services.plane();
      Plane.Page page =
          plane == null ? new Plane.Page(List.of(), -1) : plane.connections(at, templates);
      at = page.next();
      return page;
    }
  }
}
