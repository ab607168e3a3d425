package dev.sluice.daemon.discovery;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.SourceReport;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.ServerSource.Origin;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.loop.Coalescer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.discovery.FoundServer;
import dev.sluice.discovery.FoundServers;
import dev.sluice.discovery.ServerHealth;
import dev.sluice.discovery.Source;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows the sources of real servers that the configuration names, and keeps their last good
 * answers for the next daemon, which may start while a source is down. On the core thread.
 */
public final class DiscoveryService {
  private static final System.Logger LOG = System.getLogger(DiscoveryService.class.getName());

  /** The time that a stop leaves the disk for the last lists. */
  private static final long STORE_MILLIS = 300;

  private final Consumer<JournalEvent> journal;
  private final Function<VirtualServer, ServerHealth> health;
  private final Coalescer news;
  private final Coalescer priorities;
  private final StateFile store;
  private Map<Origin, Source> sources = Map.of();
  private ServicePlan written = ServicePlan.empty();

  /** The last good lists, by the label of their source. */
  private Map<String, List<FoundServer>> known;

  /** The services with sources, as they were planned last. */
  private Map<VirtualServer.Key, FoundServers> planned = Map.of();

  private List<String> logged = List.of();

  /**
   * Nobody is asked until {@link #follow}.
   *
   * @param state the directory of what outlives a reboot
   * @param health of the servers of a running service
   * @param changed runs on the core thread when a service is to have other servers
   */
  public DiscoveryService(
      Path state,
      Executor core,
      Consumer<JournalEvent> journal,
      Function<VirtualServer, ServerHealth> health,
      Runnable changed) {
    this.health = health;
    this.journal = journal;
    this.store =
        StateFile.persistent(
            state.resolve("discovered"),
            "servers from DNS and files",
            "rw-------",
            Checksum.FIRST_LINE,
            StateFile.thread());
    this.known = store.load(DiscoveryService::parse).orElse(Map.of());
    this.priorities = new Coalescer(core, this::reviewPriorities);
    this.news =
        new Coalescer(
            core,
            () -> {
              if (!sources.isEmpty()) {
                remember();
                changed.run();
              }
            });
  }

  /** Reads lines of a label, a tab and a server. */
  private static Map<String, List<FoundServer>> parse(String text) {
    Map<String, List<FoundServer>> lists = new HashMap<>();
    for (String line : text.lines().toList()) {
      String[] parts = line.split("\t", 2);
      FoundServer server = FoundServer.parse(parts[1]);
      lists.computeIfAbsent(parts[0], _ -> new ArrayList<>()).add(server);
    }
    return lists;
  }

  private void remember() {
    Map<String, List<FoundServer>> now = new HashMap<>();
    sources.forEach((origin, source) -> {
      if (!source.state().servers().isEmpty()) {
        now.put(origin.label(), source.state().servers());
      }
    });
    if (!now.equals(known)) {
      known = now;
      var text = new StringBuilder();
      now.forEach(
          (label, all) -> all.forEach(one -> text.append(label + "\t" + one.line() + "\n")));
      store.keep(now.isEmpty() ? null : text.toString());
    }
  }

  /** Follows the sources of this file's services from now on; those that stay are not disturbed. */
  public void follow(ServicePlan file) {
    written = file;
    Map<Origin, Source> before = new HashMap<>(sources);
    Map<Origin, Source> next = new LinkedHashMap<>();
    Map<Origin, Set<InetAddress>> users = new LinkedHashMap<>();
    for (VirtualServer service : file.pools().values()) {
      for (ServerSource source : service.sources()) {
        users.computeIfAbsent(source.origin(), _ -> new HashSet<>()).add(service.address());
      }
    }
    users.forEach((origin, addresses) -> {
      Source source = before.containsKey(origin) ? before.remove(origin) : start(origin, addresses);
      source.usedBy(addresses);
      next.put(origin, source);
    });
    before.values().forEach(Source::close);
    sources = next;
    remember();
  }

  private Source start(Origin origin, Set<InetAddress> services) {
    return Source.follow(
        origin,
        services,
        found(origin),
        event -> journal.accept(new JournalEvent.Discovery(event)),
        news::soon);
  }

  private List<FoundServer> found(Origin origin) {
    return known.getOrDefault(origin.label(), List.of());
  }

  /**
   * The services that are followed, with the servers that are known now.
   *
   * @param running those of a moment ago
   */
  public Map<VirtualServer.Key, VirtualServer> services(ServicePlan running) {
    planned = resolve(written, running);
    Map<VirtualServer.Key, VirtualServer> all = new LinkedHashMap<>();
    planned.forEach((key, servers) -> all.put(key, servers.service()));
    return all;
  }

  /** The services of any file, with the servers that are known now; asks nobody. */
  public ServicePlan over(ServicePlan file, ServicePlan running) {
    return with(file, resolve(file, running));
  }

  private Map<VirtualServer.Key, FoundServers> resolve(ServicePlan file, ServicePlan running) {
    Map<VirtualServer.Key, FoundServers> all = new LinkedHashMap<>();
    file.pools()
        .forEach((key, service) -> {
          if (!service.sources().isEmpty()) {
            VirtualServer runs = running.pools().get(key);
            all.put(
                key,
                resolve(
                    service,
                    runs == null ? null : planned.getOrDefault(key, FoundServers.none(runs))));
          }
        });
    return all;
  }

  private FoundServers resolve(VirtualServer service, @Nullable FoundServers before) {
    ServerHealth now = before == null ? ServerHealth.UNKNOWN : health.apply(before.service());
    return FoundServers.of(service, before, this::found, now);
  }

  private static ServicePlan with(ServicePlan file, Map<VirtualServer.Key, FoundServers> found) {
    if (found.isEmpty()) {
      return file;
    }
    var pools = new LinkedHashMap<>(file.pools());
    found.forEach((key, servers) -> pools.put(key, servers.service()));
    return file.with(pools);
  }

  /** A server has failed or recovered, so another SRV priority may be due; from any thread. */
  public void onHealthChange() {
    priorities.soon();
  }

  private void reviewPriorities() {
    if (planned.values().stream().anyMatch(this::needsOtherPriority)) {
      news.soon();
    }
  }

  /** Housekeeping: a fallback's connections may have ended, and a full disk may have room. */
  public void tick() {
    store.tick();
    reviewPriorities();
    List<String> now = ignored().stream().map(Problem::sentence).distinct().toList();
    now.stream()
        .filter(warning -> !logged.contains(warning))
        .forEach(warning -> LOG.log(System.Logger.Level.WARNING, "{0}", warning));
    logged = now;
  }

  private boolean needsOtherPriority(FoundServers running) {
    VirtualServer service =
        running.hasFallbacks() ? written.pools().get(running.service().key()) : null;
    return service != null && !resolve(service, running).service().equals(running.service());
  }

  /** The problems of the sources, and of the file that stores their lists. */
  public List<Problem> problems() {
    return Stream.of(
            problems(ProblemCode.SOURCE_FAILED, Source.State::fault),
            ignored(),
            ProblemCode.STATE_NOT_STORED.ofEach(Subject.Kind.FILE, store.warnings()))
        .flatMap(List::stream)
        .toList();
  }

  private List<Problem> ignored() {
    List<Problem> all = new ArrayList<>();
    planned
        .values()
        .forEach(
            s -> all.addAll(ProblemCode.SOURCE_IGNORED.ofEach(Subject.Kind.SOURCE, s.warnings())));
    all.addAll(problems(ProblemCode.SOURCE_IGNORED, Source.State::warning));
    return all;
  }

  private List<Problem> problems(
      ProblemCode code, Function<Source.State, @Nullable Diagnosis> part) {
    Map<String, Diagnosis> found = new LinkedHashMap<>();
    sources.forEach((origin, source) -> {
      Diagnosis one = part.apply(source.state());
      if (one != null) {
        found.put(origin.label(), one.prefixed("real_server " + origin.label() + ": "));
      }
    });
    return code.ofEach(Subject.Kind.SOURCE, found);
  }

  /** How the sources stand. */
  public List<SourceReport> reports() {
    Map<String, SourceReport> reports = new LinkedHashMap<>();
    sources.forEach((origin, source) -> {
      Source.State now = source.state();
      Instant at = now.answeredAt();
      reports.putIfAbsent(
          origin.label(),
          new SourceReport(
              origin.label(),
              now.count(),
              at == null ? null : at.truncatedTo(ChronoUnit.MILLIS).toString(),
              Objects.toString(now.fault(), null)));
    });
    return List.copyOf(reports.values());
  }

  /** Ends all sources; what they said last stays on the disk. */
  public void stop() {
    sources.values().forEach(Source::close);
    sources = Map.of();
    store.await(STORE_MILLIS);
  }
}
