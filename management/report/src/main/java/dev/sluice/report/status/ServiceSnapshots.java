package dev.sluice.report.status;

import dev.sluice.api.PagedList;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.StatusReport;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.Pause;
import dev.sluice.director.readiness.Hold;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.pool.ServiceState;
import dev.sluice.report.source.CoreTurns;
import dev.sluice.report.source.ServiceFacts;
import java.net.InetAddress;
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
 * Every service with its servers and checks, in one list. It is made a page at a time while it is
 * read, so that ten thousand services neither lie in memory nor keep the core thread: that only
 * collects what nobody else may touch, and the reader makes a {@link ServiceSnapshot} of it.
 */
public final class ServiceSnapshots {

  private static final Plane.Counters NOTHING = Plane.Counters.NONE;

  /** Services and servers of a page: less than a millisecond of the core thread. */
  private static final int PAGE = 500;

  private final ServiceFacts services;
  private final CoreTurns core;
  private final ClusterTraffic traffic;
  private final List<ServiceTable.MarkRule> rules;
  private final List<List<Subject>> pages = new ArrayList<>();

  /** The service that a snapshot is made of. */
  private sealed interface Subject {
    /** The service that packets are addressed to. */
    VirtualServer.Key service();
  }

  /** A service of the configuration: a pool's own, or an entry of its group. */
  private record Configured(ServicePool listed, VirtualServer.Key service) implements Subject {
    VirtualServer.Key pool() {
      return listed.key();
    }
  }

  /** One made by ipvsadm. */
  private record ByHand(ServiceTable.Service written) implements Subject {
    @Override
    public VirtualServer.Key service() {
      return written.key();
    }
  }

  /** Names the services that there are now; to be made on the core thread. */
  public ServiceSnapshots(ServiceFacts services, CoreTurns core) {
    this(services, core, services.view().all());
  }

  /** Enough for {@link #troubled}, and cheap while the services are well; on the core thread. */
  static ServiceSnapshots ofTroubled(ServiceFacts services, CoreTurns core) {
    return new ServiceSnapshots(
        services,
        core,
        services.view().all().stream().filter(pool -> pool.state() != ServiceState.UP).toList());
  }

  private ServiceSnapshots(ServiceFacts services, CoreTurns core, Collection<ServicePool> pools) {
    this.services = services;
    this.core = core;
    this.traffic = new ClusterTraffic(services.watch().traffic(), services.peerTraffic().get());
    this.rules = services.view().markRules();
    var page = new ArrayList<Subject>();
    int size = 0;
    for (ServicePool pool : pools) {
      for (VirtualServer.Key service : services.view().members(pool.key())) {
        page.add(new Configured(pool, service));
        size += 1 + pool.config().realServers().size();
        if (size >= PAGE) {
          pages.add(List.copyOf(page));
          page.clear();
          size = 0;
        }
      }
    }
    for (ServiceTable.Service s : services.view().byHand()) {
      page.add(new ByHand(s));
      size += 1 + s.reals().size();
      if (size >= PAGE) {
        pages.add(List.copyOf(page));
        page.clear();
        size = 0;
      }
    }
    pages.add(page);
  }

  /**
   * Every service; to be read on any thread but the core's.
   *
   * @param form what becomes of each
   */
  public <T> List<T> all(Function<ServiceSnapshot, T> form) {
    return some(_ -> true, form);
  }

  /** Those that were not as they should be when this was made; the same holds. */
  <T> List<T> troubled(Function<ServiceSnapshot, T> form) {
    return picked(subject -> !calm(subject), _ -> true, form);
  }

  private static boolean calm(Subject subject) {
    return switch (subject) {
      case Configured of -> of.listed().state() == ServiceState.UP;
      // An unusable server has weight 0 here.
      case ByHand(var written) ->
          !written.reals().isEmpty()
              && written.reals().stream().allMatch(real -> real.weight() > 0);
    };
  }

  /** These alone; the same holds. */
  <T> List<T> among(Set<VirtualServer.Key> keys, Function<ServiceSnapshot, T> form) {
    return picked(subject -> keys.contains(subject.service()), _ -> true, form);
  }

  /** What each service's row is made of; to be asked on the core thread. */
  List<RowMemory.Basis> bases() {
    var bases = new ArrayList<RowMemory.Basis>();
    for (List<Subject> page : pages) {
      for (Subject subject : page) {
        VirtualServer.Key key = subject.service();
        bases.add(
            new RowMemory.Basis(
                key,
                switch (subject) {
                  case Configured of -> of.listed();
                  case ByHand(var written) -> written;
                },
                services.view().serving(key),
                services.reached(key),
                services.view().keepsClients(key)
                    || traffic.hasAttempts(key)
                    || (subject instanceof Configured of
                        && !services.view().paused(of.pool()).isEmpty())));
      }
    }
    return bases;
  }

  private <T> List<T> some(Predicate<Subject> which, Function<ServiceSnapshot, T> form) {
    return new PagedList<>(
        () -> looks(pages.iterator(), which),
        look -> look.get().stream().map(Supplier::get).map(form).toList());
  }

  /** Looks at each page; at the next one already while somebody reads this one. */
  private Iterator<Supplier<List<Supplier<ServiceSnapshot>>>> looks(
      Iterator<List<Subject>> rest, Predicate<Subject> which) {
    return new Iterator<>() {
      private @Nullable Supplier<List<Supplier<ServiceSnapshot>>> next = begin();

      private @Nullable Supplier<List<Supplier<ServiceSnapshot>>> begin() {
        if (!rest.hasNext()) {
          return null;
        }
        List<Subject> page = rest.next();
        return core.begin(() -> look(page, which));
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
   * The services that have this name, or a real server of this name; to be read on any thread but
   * the core's, which has no work with the others.
   *
   * @param text empty: none
   */
  <T> List<T> named(String text, Function<ServiceSnapshot, T> form) {
    ObjectName name = ObjectName.of(text);
    return picked(
        subject -> isCalled(subject, name) || hasServer(subject, name),
        service ->
            name.is(service.configuredName())
                || name.means(service.key(), rules)
                || service.reals().stream()
                    .anyMatch(real -> name.is(real.name()) || name.means(real.place())),
        form);
  }

  /** The services that have this name; the same holds. */
  <T> List<T> called(String text, Function<ServiceSnapshot, T> form) {
    ObjectName name = ObjectName.of(text);
    return picked(subject -> isCalled(subject, name), _ -> true, form);
  }

  /** The directors that are missing from the services' rates, each with the reason. */
  List<String> ratesLack() {
    return traffic.lacking();
  }

  /** Whether there is a service of this very name. */
  public boolean isNamed(String name) {
    return pages.stream()
        .flatMap(List::stream)
        .anyMatch(subject -> subject.service().toString().equals(name));
  }

  private boolean isCalled(Subject subject, ObjectName name) {
    return (subject instanceof Configured of && name.is(of.listed().config().name()))
        || name.means(subject.service(), rules);
  }

  /** In a group the port is that of the service, so only the snapshot has it. */
  private static boolean hasServer(Subject subject, ObjectName name) {
    switch (subject) {
      case Configured of -> {
        for (RealServer server : of.listed().config().realServers()) {
          if (name.is(server.name()) || server.address().equals(name.address())) {
            return true;
          }
        }
      }
      case ByHand(var written) -> {
        for (ServiceTable.Real real : written.reals()) {
          if (real.key().address().equals(name.address())) {
            return true;
          }
        }
      }
    }
    return false;
  }

  private <T> List<T> picked(
      Predicate<Subject> which,
      Predicate<ServiceSnapshot> wanted,
      Function<ServiceSnapshot, T> form) {
    return new PagedList<>(
        () ->
            looks(
                pages.stream()
                    .map(page -> page.stream().filter(which).toList())
                    .filter(page -> !page.isEmpty())
                    .iterator(),
                _ -> true),
        look -> look.get().stream().map(Supplier::get).filter(wanted).map(form).toList());
  }

  /** These alone; to be asked on the core thread. */
  <T> List<T> of(Set<VirtualServer.Key> keys, Function<ServiceSnapshot, T> form) {
    var all = new ArrayList<T>();
    for (List<Subject> page : keys.isEmpty() ? List.<List<Subject>>of() : pages) {
      look(page, s -> keys.contains(s.service())).forEach(one -> all.add(form.apply(one.get())));
    }
    return all;
  }

  /** The state of one service; null: it is not there. To be asked on the core thread. */
  public StatusReport.@Nullable Service state(VirtualServer.Key key) {
    var words = new ServiceReports(CalendarTime.now());
    return of(Set.of(key), words::service).stream().findFirst().orElse(null);
  }

  /** The virtual addresses with the ports of their services; a firewall mark has none. */
  Map<InetAddress, Set<Integer>> ports() {
    var addresses = new LinkedHashMap<InetAddress, Set<Integer>>();
    for (List<Subject> page : pages) {
      for (Subject s : page) {
        if (s.service().mark() == 0) {
          addresses
              .computeIfAbsent(s.service().address(), _ -> new HashSet<>())
              .add(s.service().port());
        }
      }
    }
    return addresses;
  }

  /** Some services at one moment, on the core thread; without those that went meanwhile. */
  private List<Supplier<ServiceSnapshot>> look(List<Subject> page, Predicate<Subject> which) {
    var subjects = new ArrayList<Subject>(page.size());
    for (Subject subject : page) {
      if (which.test(subject)) {
        subjects.add(subject);
      }
    }
    Map<VirtualServer.Key, Plane.ServiceCounters> counters = counters(subjects);
    var seen = new ArrayList<Supplier<ServiceSnapshot>>(subjects.size());
    for (Subject subject : subjects) {
      Plane.ServiceCounters counted = counters.get(subject.service());
      switch (subject) {
        case Configured of -> {
          ServicePool pool = services.view().pool(of.pool());
          if (pool != null) {
            seen.add(seen(pool, of.service(), counted));
          }
        }
        case ByHand(var written) -> {
          ServiceSnapshot reading = byHand(written, counted);
          seen.add(() -> reading);
        }
      }
    }
    return seen;
  }

  private Map<VirtualServer.Key, Plane.ServiceCounters> counters(List<Subject> subjects) {
    var counters = new HashMap<VirtualServer.Key, Plane.ServiceCounters>();
    Plane plane = services.plane();
    if (plane != null && !subjects.isEmpty()) {
      var keys = new HashSet<VirtualServer.Key>();
      subjects.forEach(s -> keys.add(s.service()));
      plane.counters(keys).forEach(c -> counters.put(c.key(), c));
    }
    return counters;
  }

  private Supplier<ServiceSnapshot> seen(
      ServicePool pool, VirtualServer.Key service, Plane.@Nullable ServiceCounters counted) {
    List<RealKey> servers = pool.servers();
    var places = new ArrayList<PoolSnapshot.Place>(servers.size());
    Map<RealKey, Diagnosis> bfdDown = services.view().lostToBfd(pool.config());
    Map<RealKey, Pause> paused = services.view().paused(pool.key());
    boolean keepsClients = services.view().keepsClients(service);
    for (RealKey server : servers) {
      RealKey place = services.view().place(pool.key(), service, server);
      places.add(
          new PoolSnapshot.Place(
              place,
              keepsClients && services.view().silent(service, place),
              keepsClients && services.view().returning(service, place),
              services.view().drain(pool.key(), server),
              bfdDown.get(server),
              paused.containsKey(server) ? paused.get(server).evidence() : null,
              services.view().redispatched(service, place)));
    }

    Plane plane = services.plane();
    var reading =
        new PoolSnapshot(
            pool,
            service,
            counted,
            places,
            services.reached(service),
            services.view().serving(service),
            services.view().unforwarded(service),
            services.view().healthHold(service),
            services.watch().localPorts().addresses(service),
            plane != null && plane.isProxying(service),
            traffic.of(service));
    return () -> reading.of(services.checks(pool.key()));
  }

  private ServiceSnapshot byHand(ServiceTable.Service s, Plane.@Nullable ServiceCounters counted) {
    var reals = new ArrayList<ServiceSnapshot.Real>();
    boolean up = false;
    var own = new ServerCounters(counted);
    Map<RealKey, Diagnosis> unusable = services.unusable(s.key(), s.reals());
    for (ServiceTable.Real r : s.reals()) {
      Diagnosis why = unusable.get(r.key());
      up |= r.weight() > 0 && why == null;
      reals.add(
          new ServiceSnapshot.Real(
              r.key(),
              why == null ? ServerCondition.UNCHECKED : ServerCondition.DOWN,
              why != null || services.view().returning(s.key(), r.key()) ? 0 : r.weight(),
              r.weight(),
              own.of(r.key()),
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
              /* weightSource= */ null));
    }
    return new ServiceSnapshot(
        s.key(),
        s.scheduler(),
        s.reals().isEmpty() ? "DR" : s.reals().getFirst().method().keyword(),
        !services.reached(s.key())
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
        services.view().unforwarded(s.key()),
        up ? services.view().healthHold(s.key()) : Hold.QUORUM,
        s.persistence(),
        /* configuredName= */ null,
        traffic.of(s.key()));
  }
}
