package dev.sluice.report.status;

import dev.sluice.api.PagedList;
import dev.sluice.api.status.ClusterReport;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.StatusReport;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.LeavingServers;
import dev.sluice.director.catalog.ServerPauseReason;
import dev.sluice.director.readiness.ReadinessHold;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.pool.ServiceState;
import dev.sluice.report.source.CoreExecutor;
import dev.sluice.report.source.ServiceStateSources;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Provides the {@link ServiceSnapshot}s of all services as lazy lists, for the status, the
 * overview, {@code sluice why} and the metrics. A list is built one page at a time while it is
 * read, so that ten thousand services neither fill the memory nor block the core thread.
 *
 * <p>An instance is created on the core thread, where it lists the services and splits them into
 * pages. The lists must be read on another thread. For each page, the core thread collects only the
 * state that no other thread may touch, and the reader builds the snapshots from that state.
 */
public final class ServiceSnapshotPager {

  private static final DataPlane.Counters NOTHING = DataPlane.Counters.NONE;

  /**
   * The number of services and servers in a page, which takes the core thread less than a
   * millisecond.
   */
  private static final int PAGE_SIZE = 500;

  private final ServiceStateSources services;
  private final CoreExecutor core;
  private final ClusterClientRates traffic;
  private final List<ServiceTable.MarkRule> rules;
  private final List<List<Subject>> pages = new ArrayList<>();

  /** The service that a snapshot is made of. */
  private sealed interface Subject {
    /** The service that packets are addressed to. */
    VirtualServer.Key service();
  }

  /** A configured service: a pool's own service, or a member of its virtual server group. */
  private record Configured(
      ServicePool listed, VirtualServer.Key service, List<LeavingServers.Server> leaving)
      implements Subject {
    VirtualServer.Key pool() {
      return listed.key();
    }
  }

  /** A service that was created with ipvsadm. */
  private record ManualService(ServiceTable.Service written) implements Subject {
    @Override
    public VirtualServer.Key service() {
      return written.key();
    }
  }

  /** Lists the current services and splits them into pages. Call it on the core thread. */
  public ServiceSnapshotPager(ServiceStateSources services, CoreExecutor core) {
    this(services, core, services.view().pools());
  }

  /**
   * Creates an instance with only the services that {@link #unhealthy} needs, which is cheap while
   * the services are healthy. Call it on the core thread.
   */
  static ServiceSnapshotPager ofUnhealthy(ServiceStateSources services, CoreExecutor core) {
    return new ServiceSnapshotPager(
        services,
        core,
        services.view().pools().stream().filter(pool -> pool.state() != ServiceState.UP).toList());
  }

  private ServiceSnapshotPager(
      ServiceStateSources services, CoreExecutor core, Collection<ServicePool> pools) {
    this.services = services;
    this.core = core;
    this.traffic = new ClusterClientRates(services.watch().traffic(), services.peerTraffic().get());
    this.rules = services.view().markRules();
    var page = new ArrayList<Subject>();
    int size = 0;
    for (ServicePool pool : pools) {
      for (VirtualServer.Key service : services.view().members(pool.key())) {
        page.add(new Configured(pool, service, services.view().leavingServers(pool.key())));
        size += 1 + pool.config().realServers().size();
        if (size >= PAGE_SIZE) {
          pages.add(List.copyOf(page));
          page.clear();
          size = 0;
        }
      }
    }
    for (ServiceTable.Service s : services.view().manualServices()) {
      page.add(new ManualService(s));
      size += 1 + s.reals().size();
      if (size >= PAGE_SIZE) {
        pages.add(List.copyOf(page));
        page.clear();
        size = 0;
      }
    }
    pages.add(page);
  }

  /**
   * Returns all services. The list must not be read on the core thread.
   *
   * @param form converts each snapshot into an element of the list
   */
  public <T> List<T> all(Function<ServiceSnapshot, T> form) {
    return some(_ -> true, form);
  }

  /**
   * Returns the services that were not healthy when this instance was created. The list must not be
   * read on the core thread.
   */
  <T> List<T> unhealthy(Function<ServiceSnapshot, T> form) {
    return filtered(subject -> !isHealthy(subject), _ -> true, form);
  }

  private static boolean isHealthy(Subject subject) {
    return switch (subject) {
      case Configured of -> of.listed().state() == ServiceState.UP;
      // An unusable server has weight 0 here.
      case ManualService(var written) ->
          !written.reals().isEmpty()
              && written.reals().stream().allMatch(real -> real.weight() > 0);
    };
  }

  /** Returns the services with these keys. The list must not be read on the core thread. */
  <T> List<T> withKeys(Set<VirtualServer.Key> keys, Function<ServiceSnapshot, T> form) {
    return filtered(subject -> keys.contains(subject.service()), _ -> true, form);
  }

  /**
   * Returns, for each service, the inputs from which its row in the overview is built. Call it on
   * the core thread.
   */
  List<OverviewRowCache.Basis> bases() {
    var bases = new ArrayList<OverviewRowCache.Basis>();
    for (List<Subject> page : pages) {
      for (Subject subject : page) {
        VirtualServer.Key key = subject.service();
        bases.add(
            new OverviewRowCache.Basis(
                key,
                switch (subject) {
                  case Configured of -> of.listed();
                  case ManualService(var written) -> written;
                },
                services.view().serving(key),
                services.isReachable(key),
                services.view().hasExcludedServers(key)
                    || traffic.hasAttempts(key)
                    || (subject instanceof Configured of
                        && !services.view().pausedServers(of.pool()).isEmpty())));
      }
    }
    return bases;
  }

  private <T> List<T> some(Predicate<Subject> which, Function<ServiceSnapshot, T> form) {
    return new PagedList<>(
        () -> samplePages(pages.iterator(), which),
        sample -> sample.get().stream().map(Supplier::get).map(form).toList());
  }

  /**
   * Samples the pages on the core thread. The next page is requested while the reader still works
   * on the current one.
   */
  private Iterator<Supplier<List<Supplier<ServiceSnapshot>>>> samplePages(
      Iterator<List<Subject>> rest, Predicate<Subject> which) {
    return new Iterator<>() {
      private @Nullable Supplier<List<Supplier<ServiceSnapshot>>> next = begin();

      private @Nullable Supplier<List<Supplier<ServiceSnapshot>>> begin() {
        if (!rest.hasNext()) {
          return null;
        }
        List<Subject> page = rest.next();
        return core.submit(() -> samplePage(page, which));
      }

      @Override
      public boolean hasNext() {
        return next != null;
      }

      @Override
      public Supplier<List<Supplier<ServiceSnapshot>>> next() {
        Supplier<List<Supplier<ServiceSnapshot>>> now = next;
        if (now == null) {
          throw new NoSuchElementException();
        }
        next = begin();
        return now;
      }
    };
  }

  /**
   * Returns the services that match a name or address, or that have a real server which matches it.
   * The list must not be read on the core thread, which does no work for the other services.
   *
   * @param text the name or address; empty text matches nothing
   */
  <T> List<T> matchingServiceOrServer(String text, Function<ServiceSnapshot, T> form) {
    ServiceOrServerFilter name = ServiceOrServerFilter.of(text);
    return filtered(
        subject -> matchesService(subject, name) || hasServer(subject, name),
        service ->
            name.matchesName(service.configuredName())
                || name.matches(service.key(), rules)
                || service.reals().stream()
                    .anyMatch(
                        real -> name.matchesName(real.name()) || name.matches(real.endpoint())),
        form);
  }

  /**
   * Returns the services that match a name or address themselves. The list must not be read on the
   * core thread.
   */
  <T> List<T> matchingService(String text, Function<ServiceSnapshot, T> form) {
    ServiceOrServerFilter name = ServiceOrServerFilter.of(text);
    return filtered(subject -> matchesService(subject, name), _ -> true, form);
  }

  /** Returns a sentence for each director whose attempts are missing from the services' rates. */
  List<String> peersMissingFromRates() {
    return traffic.missingPeerMessages();
  }

  /** Returns the table of all directors, or null without peers. Call it on the core thread. */
  @Nullable ClusterReport cluster() {
    return ClusterReports.of(services.view(), traffic);
  }

  /** Returns whether a service's key, written as text, equals this string exactly. */
  public boolean containsService(String name) {
    return pages.stream()
        .flatMap(List::stream)
        .anyMatch(subject -> subject.service().toString().equals(name));
  }

  private boolean matchesService(Subject subject, ServiceOrServerFilter name) {
    return (subject instanceof Configured of && name.matchesName(of.listed().config().name()))
        || name.matches(subject.service(), rules);
  }

  /**
   * Returns whether a service has a server with this name or address. The port is not compared: in
   * a group it is the service's port, which only the snapshot has.
   */
  private static boolean hasServer(Subject subject, ServiceOrServerFilter name) {
    switch (subject) {
      case Configured of -> {
        for (RealServer server : of.listed().config().realServers()) {
          if (matches(server, name)) {
            return true;
          }
        }
        return of.leaving().stream().anyMatch(server -> matches(server.config(), name));
      }
      case ManualService(var written) -> {
        for (ServiceTable.Real real : written.reals()) {
          if (real.key().address().equals(name.address())) {
            return true;
          }
        }
      }
    }
    return false;
  }

  private static boolean matches(RealServer server, ServiceOrServerFilter name) {
    return name.matchesName(server.name()) || server.address().equals(name.address());
  }

  private <T> List<T> filtered(
      Predicate<Subject> which,
      Predicate<ServiceSnapshot> wanted,
      Function<ServiceSnapshot, T> form) {
    return new PagedList<>(
        () ->
            samplePages(
                pages.stream()
                    .map(page -> page.stream().filter(which).toList())
                    .filter(page -> !page.isEmpty())
                    .iterator(),
                _ -> true),
        sample -> sample.get().stream().map(Supplier::get).filter(wanted).map(form).toList());
  }

  /** Returns the services with these keys, read immediately. Call it on the core thread. */
  <T> List<T> of(Set<VirtualServer.Key> keys, Function<ServiceSnapshot, T> form) {
    var all = new ArrayList<T>();
    for (List<Subject> page : keys.isEmpty() ? List.<List<Subject>>of() : pages) {
      samplePage(page, s -> keys.contains(s.service()))
          .forEach(one -> all.add(form.apply(one.get())));
    }
    return all;
  }

  /**
   * Returns the status of one service, or null if it does not exist. Call it on the core thread.
   */
  public StatusReport.@Nullable Service state(VirtualServer.Key key) {
    var formatter = new ServiceReports(NanoTimeFormatter.now());
    return of(Set.of(key), formatter::service).stream().findFirst().orElse(null);
  }

  /**
   * Collects the state of some services on the core thread, and leaves out those that have been
   * removed meanwhile. Each supplier completes one snapshot.
   */
  private List<Supplier<ServiceSnapshot>> samplePage(List<Subject> page, Predicate<Subject> which) {
    var subjects = new ArrayList<Subject>(page.size());
    for (Subject subject : page) {
      if (which.test(subject)) {
        subjects.add(subject);
      }
    }
    Map<VirtualServer.Key, DataPlane.ServiceCounters> counters = counters(subjects);
    var seen = new ArrayList<Supplier<ServiceSnapshot>>(subjects.size());
    for (Subject subject : subjects) {
      DataPlane.ServiceCounters counted = counters.get(subject.service());
      switch (subject) {
        case Configured of -> {
          ServicePool pool = services.view().pool(of.pool());
          if (pool != null) {
            seen.add(sampleConfigured(pool, of.service(), counted));
          }
        }
        case ManualService(var written) -> {
          ServiceSnapshot reading = sampleManual(written, counted);
          seen.add(() -> reading);
        }
      }
    }
    return seen;
  }

  private Map<VirtualServer.Key, DataPlane.ServiceCounters> counters(List<Subject> subjects) {
    var counters = new HashMap<VirtualServer.Key, DataPlane.ServiceCounters>();
    DataPlane plane = services.plane();
    if (plane != null && !subjects.isEmpty()) {
      var keys = new HashSet<VirtualServer.Key>();
      subjects.forEach(s -> keys.add(s.service()));
      plane.counters(keys).forEach(c -> counters.put(c.key(), c));
    }
    return counters;
  }

  private Supplier<ServiceSnapshot> sampleConfigured(
      ServicePool pool, VirtualServer.Key service, DataPlane.@Nullable ServiceCounters counted) {
    List<RealKey> servers = pool.servers();
    var entries = new ArrayList<PoolSnapshot.ServerEntry>(servers.size());
    Map<RealKey, Diagnosis> bfdDown = services.view().bfdDownServers(pool.config());
    Map<RealKey, ServerPauseReason> paused = services.view().pausedServers(pool.key());
    boolean keepsClients = services.view().hasExcludedServers(service);
    for (RealKey server : servers) {
      RealKey endpoint = services.view().serverForMember(pool.key(), service, server);
      entries.add(
          new PoolSnapshot.ServerEntry(
              endpoint,
              keepsClients && services.view().isExcludedByPassiveCheck(service, endpoint),
              keepsClients && services.view().isLooping(service, endpoint),
              services.view().serverDrain(pool.key(), server),
              bfdDown.get(server),
              paused.containsKey(server) ? paused.get(server).evidence() : null,
              services.view().redispatchedCount(service, endpoint)));
    }
    Map<RealKey, LeavingServers.Server> leaving = new LinkedHashMap<>();
    for (LeavingServers.Server server : services.view().leavingServers(pool.key())) {
      leaving.put(services.view().serverForMember(pool.key(), service, server.key()), server);
    }

    DataPlane plane = services.plane();
    var reading =
        new PoolSnapshot(
            pool,
            service,
            counted,
            entries,
            leaving,
            services.isReachable(service),
            services.view().serving(service),
            services.view().unforwardedReason(service),
            services.view().healthHold(service),
            services.watch().localPorts().addresses(service),
            plane != null && plane.isProxying(service),
            traffic.of(service),
            expiredConnections(service));
    return () -> reading.of(services.checks(pool.key()));
  }

  private ServiceSnapshot sampleManual(
      ServiceTable.Service s, DataPlane.@Nullable ServiceCounters counted) {
    var reals = new ArrayList<ServiceSnapshot.Real>();
    boolean up = false;
    var serverCounters = new ServerCounterLookup(counted);
    Map<RealKey, Diagnosis> unusable = services.unusable(s.key(), s.reals());
    for (ServiceTable.Real r : s.reals()) {
      Diagnosis why = unusable.get(r.key());
      up |= r.weight() > 0 && why == null;
      reals.add(
          new ServiceSnapshot.Real(
              r.key(),
              why == null ? ServerCondition.UNCHECKED : ServerCondition.DOWN,
              why != null || services.view().isLooping(s.key(), r.key()) ? 0 : r.weight(),
              r.weight(),
              serverCounters.of(r.key()),
              /* sinceNanos= */ null,
              why,
              /* session= */ null,
              List.of(),
              /* silent= */ false,
              /* reserve= */ false,
              /* name= */ null,
              /* drain= */ null,
              /* paused= */ null,
              /* redispatched= */ null,
              /* weightSource= */ null,
              null,
              /* keptServing= */ false));
    }
    return new ServiceSnapshot(
        s.key(),
        s.scheduler(),
        s.reals().isEmpty() ? "DR" : s.reals().getFirst().method().keyword(),
        !services.isReachable(s.key())
            ? ServiceCondition.NEVER_REACHED
            : up ? ServiceCondition.UP : ServiceCondition.DOWN,
        up,
        1,
        /* sorry= */ null,
        /* sorryActive= */ false,
        /* failsOpen= */ false,
        counted == null ? NOTHING : counted.counters(),
        counted == null ? Map.of() : counted.drops(),
        reals,
        services.watch().localPorts().addresses(s.key()),
        /* synProxy= */ false,
        /* byHand= */ true,
        services.view().serving(s.key()),
        services.view().unforwardedReason(s.key()),
        up ? services.view().healthHold(s.key()) : ReadinessHold.QUORUM,
        s.persistence(),
        /* configuredName= */ null,
        traffic.of(s.key()),
        /* expectedServers= */ null,
        expiredConnections(s.key()));
  }

  private DataPlane.@Nullable ExpiredConnections expiredConnections(VirtualServer.Key service) {
    DataPlane plane = services.plane();
    return plane == null ? null : plane.expiredConnections(service);
  }
}
