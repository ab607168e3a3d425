package dev.sluice.daemon.ipvs;

import dev.sluice.api.PagedList;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsListingSorter;
import dev.sluice.api.ipvs.IpvsRules;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.ipvs.table.KernelIpvsRuleTable;
import dev.sluice.director.event.ServiceAndServerNames;
import dev.sluice.director.manual.IpvsadmRecordConverter;
import dev.sluice.director.manual.IpvsadmServiceTable;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.report.source.CoreExecutor;
import dev.sluice.report.source.ServiceStateSources;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds the lists of services and connections that ipvsadm shows.
 *
 * <p>The lists can be very large, so they are lazy: each page is produced only when the client
 * reads it. A list is therefore never in memory as a whole, and never blocks the core thread for
 * long. Pages of services are built on the core thread, while pages of connections are read from
 * the plane on the reader's thread. {@link IpvsadmService} owns the builder.
 */
final class IpvsListingBuilder {
  /**
   * The number of services and servers in a page, which takes the core thread about a millisecond.
   */
  private static final int PAGE_SIZE = 500;

  private final ServiceStateSources services;
  private final RateEstimatorTable estimators;
  private final CoreExecutor core;

  IpvsListingBuilder(
      ServiceStateSources services, RateEstimatorTable estimators, CoreExecutor core) {
    this.services = services;
    this.estimators = estimators;
    this.core = core;
  }

  /** Identifies one real server of a service. */
  record ServerRef(VirtualServer.Key service, RealKey real) {}

  /**
   * A service to list, and the ipvsadm rule that created it. The rule is null for a configured
   * service.
   */
  private record Entry(ServiceTable.Service service, IpvsRules.@Nullable Rule rule) {
    IpvsKey key() {
      return rule == null ? IpvsadmRecordConverter.key(service.key()) : rule.service().key();
    }
  }

  /**
   * Returns the table of services. Call this method on the core thread, and read the result on
   * another thread.
   *
   * @param only the only service to list, or null for all services
   * @param sorted whether to use ipvsadm's sort order instead of the order of creation
   * @param templateCounts the number of persistence templates of each server, or an empty map if
   *     these numbers are not needed
   */
  IpvsTable table(
      @Nullable IpvsKey only,
      boolean sorted,
      IpvsadmServiceTable manualRules,
      IpvsChange.Timeouts timeouts,
      Map<ServerRef, Long> templateCounts) {
    List<Entry> entries = entries(manualRules);
    if (only != null) {
      VirtualServer.Key key = IpvsadmRecordConverter.key(only);
      entries.removeIf(e -> !e.service().key().equals(key));
    }
    // Sort lazily, so that the reader's thread does the work instead of the core thread.
    Iterable<List<Entry>> pages =
        () -> pages(sorted ? IpvsListingSorter.services(entries, Entry::key) : entries).iterator();
    return new IpvsTable(
        services.connectionTableSize(),
        timeouts,
        new PagedList<>(pages, page -> core.call(() -> toListing(page, templateCounts))),
        List.of());
  }

  /**
   * Returns the table of the kernel's IPVS, or one service from it. Must not be called on the core
   * thread.
   */
  IpvsTable kernelTable(@Nullable IpvsKey only) {
    Set<VirtualServer.Key> configured =
        core.call(() ->
            services.view().effectiveTable().services().stream()
                .map(ServiceTable.Service::key)
                .filter(services.view()::isConfigured)
                .collect(Collectors.toSet()));
    try (KernelIpvsRuleTable kernel = KernelIpvsRuleTable.open()) {
      return kernel.table(only, key -> !configured.contains(IpvsadmRecordConverter.key(key)));
    }
  }

  private List<Entry> entries(IpvsadmServiceTable manualRules) {
    var entries = new ArrayList<Entry>();
    for (ServiceTable.Service s : services.view().effectiveTable().services()) {
      entries.add(
          new Entry(
              s,
              services.view().isConfigured(s.key())
                  ? null
                  : manualRules.rule(IpvsadmRecordConverter.key(s.key())).orElse(null)));
    }
    for (IpvsRules.Rule rule : manualRules.rules()) {
      if (rule.service().scheduler().equals("none")
          && !services.view().isConfigured(IpvsadmRecordConverter.key(rule.service().key()))) {
        entries.add(new Entry(IpvsadmRecordConverter.service(rule), rule));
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
      if (size >= PAGE_SIZE || i == entries.size() - 1) {
        pages.add(entries.subList(from, i + 1));
        from = i + 1;
        size = 0;
      }
    }
    return pages;
  }

  private List<IpvsTable.Service> toListing(List<Entry> page, Map<ServerRef, Long> templateCounts) {
    DataPlane plane = services.plane();
    var counters = new HashMap<VirtualServer.Key, DataPlane.ServiceCounters>();
    if (plane != null) {
      var keys = page.stream().map(e -> e.service().key()).collect(Collectors.toSet());
      plane.counters(keys).forEach(c -> counters.put(c.key(), c));
    }
    return page.stream()
        .map(e -> toListing(e.service(), e.rule(), counters.get(e.service().key()), templateCounts))
        .toList();
  }

  private IpvsTable.Service toListing(
      ServiceTable.Service s,
      IpvsRules.@Nullable Rule rule,
      DataPlane.@Nullable ServiceCounters counters,
      Map<ServerRef, Long> templateCounts) {
    var reals = new HashMap<RealKey, DataPlane.RealCounters>();
    if (counters != null) {
      counters.reals().forEach(r -> reals.put(r.key(), r));
    }
    var servers = new ArrayList<IpvsTable.Server>();
    for (ServiceTable.Real r : s.reals()) {
      DataPlane.RealCounters c = reals.get(r.key());
      servers.add(
          new IpvsTable.Server(
              IpvsadmRecordConverter.server(r),
              c == null ? 0 : c.active(),
              c == null ? 0 : c.inactive(),
              templateCounts.isEmpty()
                  ? 0
                  : templateCounts.getOrDefault(new ServerRef(s.key(), r.key()), 0L),
              c == null
                  ? IpvsTable.Statistics.ZERO
                  : estimators.serverStatistics(s.key(), r.key(), c.counters())));
    }
    return new IpvsTable.Service(
        rule == null ? IpvsadmRecordConverter.service(s) : rule.service(),
        rule != null,
        counters == null
            ? IpvsTable.Statistics.ZERO
            : estimators.serviceStatistics(s.key(), counters.counters()),
        servers);
  }

  /**
   * Counts the persistence templates that point to each server. A template is the entry of the
   * connection table that keeps a persistent client on its server. Must not be called on the core
   * thread.
   */
  Map<ServerRef, Long> countTemplates() {
    var found = new HashMap<ServerRef, Long>();
    for (DataPlane.Connection c : entries(true)) {
      found.merge(new ServerRef(c.service(), c.real()), 1L, Long::sum);
    }
    return found;
  }

  /** Returns a lazy list of all connections, which must not be read on the core thread. */
  List<IpvsTable.Connection> connections() {
    ServiceNameLookup names = services.view().names();
    return new PagedList<>(
        entries(false), c -> List.of(toListing(c, names.of(c.service(), c.real()))));
  }

  private static IpvsTable.Connection toListing(
      DataPlane.Connection c, ServiceAndServerNames names) {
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
        c.callId() == null ? null : "sip",
        c.callId(),
        names.service(),
        names.real());
  }

  List<DataPlane.Connection> entries(boolean templates) {
    return new PagedList<>(
        () -> new ConnectionPageIterator(templates), DataPlane.Page::connections);
  }

  /** Iterates over the plane's whole connection table, one page at a time. */
  private final class ConnectionPageIterator implements Iterator<DataPlane.Page> {
    private final boolean templates;

    /** The position at which the next page begins, or -1 after the last page. */
    private long cursor;

    ConnectionPageIterator(boolean templates) {
      this.templates = templates;
    }

    @Override
    public boolean hasNext() {
      return cursor >= 0;
    }

    @Override
    public DataPlane.Page next() {
      DataPlane plane = services.plane();
      DataPlane.Page page =
          plane == null ? new DataPlane.Page(List.of(), -1) : plane.connections(cursor, templates);
      cursor = page.next();
      return page;
    }
  }
}
