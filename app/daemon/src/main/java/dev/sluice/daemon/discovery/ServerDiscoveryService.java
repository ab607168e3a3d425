package dev.sluice.daemon.discovery;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.SourceReport;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.ServerSource.Origin;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.loop.TaskCoalescer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.discovery.DiscoveredServer;
import dev.sluice.discovery.ServerHealth;
import dev.sluice.discovery.ServerListBudget;
import dev.sluice.discovery.ServerListBudget.Load;
import dev.sluice.discovery.ServerSourcePoller;
import dev.sluice.discovery.ServiceWithDiscoveredServers;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.HeapLimit;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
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
 * Discovers real servers from the DNS names and files that the configuration lists, and merges them
 * into the configured services. Each such name or file is a <em>source</em>.
 *
 * <p>Each distinct source gets one {@link ServerSourcePoller}, which watches it on a thread of its
 * own. When a source's servers change, this class runs a callback, and the daemon passes the result
 * of {@link #services} to the director. The callback also runs when the servers' health requires a
 * switch to another priority of a source's DNS SRV records, such as the fallback servers.
 *
 * <p>The last good server list of each source is stored on disk, because the next daemon may start
 * while a source is down. All methods run on the core thread, except {@link #onHealthChange}.
 */
public final class ServerDiscoveryService {
  private static final System.Logger LOG = System.getLogger(ServerDiscoveryService.class.getName());

  /** How long {@link #stop} waits for the last server lists to be written. */
  private static final long STORE_TIMEOUT_MILLIS = 300;

  private final Consumer<JournalEvent> journal;
  private final Function<VirtualServer, ServerHealth> health;
  private final TaskCoalescer serversChangedTask;
  private final TaskCoalescer priorityReviewTask;
  private final StateFile store;
  private final ServerListBudget budget = new ServerListBudget(HeapLimit.OF_PROCESS);

  /** The poller of each source, by its origin, which is the DNS name or the file that it reads. */
  private Map<Origin, ServerSourcePoller> sources = Map.of();

  private ServicePlan configuredPlan = ServicePlan.empty();

  /** The last good server list of each source, by the source's label. */
  private Map<String, List<DiscoveredServer>> lastGoodServers;

  /** The services that have sources, as {@link #services} resolved them last. */
  private Map<VirtualServer.Key, ServiceWithDiscoveredServers> resolvedServices = Map.of();

  private List<String> loggedWarnings = List.of();

  /**
   * Loads the stored server lists. No source is queried until {@link #configure} is called.
   *
   * @param stateDirectory the directory for state that survives a reboot
   * @param health returns the health of the servers of a running service
   * @param onChanged runs on the core thread when the servers of a service need to change
   */
  public ServerDiscoveryService(
      Path stateDirectory,
      Executor core,
      Consumer<JournalEvent> journal,
      Function<VirtualServer, ServerHealth> health,
      Runnable onChanged) {
    this.health = health;
    this.journal = journal;
    // The file's first line is a checksum, by which a damaged file is detected.
    this.store =
        StateFile.persistent(
            stateDirectory.resolve("discovered"),
            "servers from DNS and files",
            "rw-------",
            StateFileChecksum.FIRST_LINE,
            StateFile.thread("storing the discovered servers"));
    this.lastGoodServers = store.load(ServerDiscoveryService::parse).orElse(Map.of());
    this.priorityReviewTask = new TaskCoalescer(core, this::reviewPriorities);
    this.serversChangedTask =
        new TaskCoalescer(
            core,
            () -> {
              if (!sources.isEmpty()) {
                storeServerLists();
                onChanged.run();
              }
            });
  }

  /** Parses the stored file, in which each line has a source's label, a tab and a server. */
  private static Map<String, List<DiscoveredServer>> parse(String text) {
    Map<String, List<DiscoveredServer>> lists = new HashMap<>();
    for (String line : text.lines().toList()) {
      String[] parts = line.split("\t", 2);
      DiscoveredServer server = DiscoveredServer.parse(parts[1]);
      lists.computeIfAbsent(parts[0], _ -> new ArrayList<>()).add(server);
    }
    return lists;
  }

  private void storeServerLists() {
    Map<String, List<DiscoveredServer>> current = new HashMap<>();
    sources.forEach((origin, source) -> {
      if (!source.state().servers().isEmpty()) {
        current.put(origin.label(), source.state().servers());
      }
    });
    if (!current.equals(lastGoodServers)) {
      lastGoodServers = current;
      var text = new StringBuilder();
      current.forEach((label, servers) ->
          servers.forEach(server -> text.append(label + "\t" + server.line() + "\n")));
      store.save(current.isEmpty() ? null : text.toString());
    }
  }

  /**
   * Starts the sources that these services use, and stops all others. A source that is still in use
   * keeps running undisturbed.
   */
  public void configure(ServicePlan plan) {
    configuredPlan = plan;
    Map<Origin, ServerSourcePoller> unusedSources = new HashMap<>(sources);
    Map<Origin, ServerSourcePoller> next = new LinkedHashMap<>();
    Map<Origin, Set<InetAddress>> vipsByOrigin = new LinkedHashMap<>();
    Map<Origin, Load> loads = new HashMap<>();
    for (VirtualServer service : plan.pools().values()) {
      for (ServerSource source : service.sources()) {
        vipsByOrigin.computeIfAbsent(source.origin(), _ -> new HashSet<>()).add(service.address());
        loads.merge(
            source.origin(), Load.perEntry(source, plan.members(service.key()).size()), Load::plus);
      }
    }
    budget.configure(
        loads, loads.isEmpty() ? 0 : HeapLimit.OF_PROCESS.serviceBytes() - plan.heapBytes());
    vipsByOrigin.forEach((origin, addresses) -> {
      ServerSourcePoller source =
          unusedSources.containsKey(origin)
              ? unusedSources.remove(origin)
              : start(origin, addresses);
      source.setServiceAddresses(addresses);
      next.put(origin, source);
    });
    unusedSources.values().forEach(ServerSourcePoller::close);
    sources = next;
    storeServerLists();
  }

  private ServerSourcePoller start(Origin origin, Set<InetAddress> vips) {
    return ServerSourcePoller.start(
        origin,
        vips,
        lastGoodServersOf(origin),
        budget,
        event -> journal.accept(new JournalEvent.Discovery(event)),
        serversChangedTask::requestRun);
  }

  private List<DiscoveredServer> lastGoodServersOf(Origin origin) {
    return lastGoodServers.getOrDefault(origin.label(), List.of());
  }

  /**
   * Returns the configured services that have sources, each with the servers that are currently
   * known.
   *
   * @param running the services that are currently running
   */
  public Map<VirtualServer.Key, VirtualServer> services(ServicePlan running) {
    resolvedServices = resolve(configuredPlan, running);
    Map<VirtualServer.Key, VirtualServer> all = new LinkedHashMap<>();
    resolvedServices.forEach((key, servers) -> all.put(key, servers.service()));
    return all;
  }

  /**
   * Returns a copy of any plan with the currently known servers filled in. This previews a
   * configuration, and queries no source.
   */
  public ServicePlan withDiscoveredServers(ServicePlan plan, ServicePlan running) {
    return replaceServices(plan, resolve(plan, running));
  }

  private Map<VirtualServer.Key, ServiceWithDiscoveredServers> resolve(
      ServicePlan plan, ServicePlan running) {
    List<VirtualServer> services =
        plan.pools().values().stream().filter(service -> !service.sources().isEmpty()).toList();
    long room = services.isEmpty() ? 0 : HeapLimit.OF_PROCESS.serviceBytes() - plan.heapBytes();
    // The budget has admitted each list for the services that use it already. A start or a reload
    // can give a known list to more services than fit.
    Load total = services.stream().map(s -> load(plan, s, true)).reduce(Load.NONE, Load::plus);
    Load wanted = services.stream().map(s -> load(plan, s, false)).reduce(total, Load::plus);
    String excess = budget.describeExcess(wanted, room);
    Map<VirtualServer.Key, ServiceWithDiscoveredServers> all = new LinkedHashMap<>();
    for (VirtualServer service : services) {
      VirtualServer runningService = running.pools().get(service.key());
      ServiceWithDiscoveredServers before =
          runningService == null
              ? null
              : resolvedServices.getOrDefault(
                  service.key(), ServiceWithDiscoveredServers.none(runningService));
      Load next = total.plus(load(plan, service, false));
      if (excess == null || budget.describeExcess(next, room) == null) {
        total = next;
        all.put(service.key(), resolve(service, before, this::lastGoodServersOf));
      } else {
        all.put(service.key(), resolveWithoutNewLists(service, before, excess));
      }
    }
    return all;
  }

  /**
   * Returns the load of the known lists that a service uses already, or of those that it does not.
   */
  private Load load(ServicePlan plan, VirtualServer service, boolean inUse) {
    int members = plan.members(service.key()).size();
    return service.sources().stream()
        .filter(source -> isInUse(service, source.origin()) == inUse)
        .map(source ->
            Load.perEntry(source, members).times(lastGoodServersOf(source.origin()).size()))
        .reduce(Load.NONE, Load::plus);
  }

  private boolean isInUse(VirtualServer service, Origin origin) {
    ServiceWithDiscoveredServers resolved = resolvedServices.get(service.key());
    return resolved != null && !resolved.lists().getOrDefault(origin, List.of()).isEmpty();
  }

  private ServiceWithDiscoveredServers resolveWithoutNewLists(
      VirtualServer service, @Nullable ServiceWithDiscoveredServers before, String excess) {
    ServiceWithDiscoveredServers result =
        resolve(
            service,
            before,
            origin -> isInUse(service, origin) ? lastGoodServersOf(origin) : List.of());
    Map<String, Diagnosis> warnings = new LinkedHashMap<>(result.warnings());
    for (ServerSource source : service.sources()) {
      if (!isInUse(service, source.origin())) {
        String label = source.origin().label();
        String fact = "real_server " + label + ": " + excess + "; some services do not use it";
        warnings.put(label, new Diagnosis(fact, ServerListBudget.REMEDY));
      }
    }
    return new ServiceWithDiscoveredServers(result.service(), result.lists(), warnings);
  }

  private ServiceWithDiscoveredServers resolve(
      VirtualServer service,
      @Nullable ServiceWithDiscoveredServers before,
      Function<Origin, List<DiscoveredServer>> lists) {
    ServerHealth currentHealth =
        before == null ? ServerHealth.UNKNOWN : health.apply(before.service());
    return ServiceWithDiscoveredServers.of(service, before, lists, currentHealth);
  }

  private static ServicePlan replaceServices(
      ServicePlan plan, Map<VirtualServer.Key, ServiceWithDiscoveredServers> found) {
    if (found.isEmpty()) {
      return plan;
    }
    var pools = new LinkedHashMap<>(plan.pools());
    found.forEach((key, servers) -> pools.put(key, servers.service()));
    return plan.withPools(pools);
  }

  /**
   * Schedules a review of the SRV priorities, because a server has failed or recovered. Any thread
   * may call this method.
   */
  public void onHealthChange() {
    priorityReviewTask.requestRun();
  }

  private void reviewPriorities() {
    if (resolvedServices.values().stream().anyMatch(this::needsOtherPriority)) {
      serversChangedTask.requestRun();
    }
  }

  /**
   * Retries a failed write of the stored lists, logs new warnings, and reviews the SRV priorities,
   * because the last connections of a fallback server may have ended. Called once a second.
   */
  public void tick() {
    store.tick();
    reviewPriorities();
    List<String> warnings =
        ignoredAnswerProblems().stream().map(Problem::sentence).distinct().toList();
    warnings.stream()
        .filter(warning -> !loggedWarnings.contains(warning))
        .forEach(warning -> LOG.log(System.Logger.Level.WARNING, "{0}", warning));
    loggedWarnings = warnings;
  }

  private boolean needsOtherPriority(ServiceWithDiscoveredServers running) {
    VirtualServer service =
        running.hasFallbacks() ? configuredPlan.pools().get(running.service().key()) : null;
    return service != null
        && !resolve(service, running, origin -> running.lists().getOrDefault(origin, List.of()))
            .service()
            .equals(running.service());
  }

  /** Returns the problems of the sources, and of the file that stores their server lists. */
  public List<Problem> problems() {
    return Stream.of(
            problems(ProblemCode.SOURCE_FAILED, ServerSourcePoller.State::fault),
            ignoredAnswerProblems(),
            ProblemCode.STATE_NOT_STORED.ofEach(Subject.Kind.FILE, store.warnings()))
        .flatMap(List::stream)
        .toList();
  }

  private List<Problem> ignoredAnswerProblems() {
    List<Problem> all = new ArrayList<>();
    resolvedServices
        .values()
        .forEach(
            s -> all.addAll(ProblemCode.SOURCE_IGNORED.ofEach(Subject.Kind.SOURCE, s.warnings())));
    all.addAll(problems(ProblemCode.SOURCE_IGNORED, ServerSourcePoller.State::warning));
    return all.stream().distinct().toList();
  }

  private List<Problem> problems(
      ProblemCode code, Function<ServerSourcePoller.State, @Nullable Diagnosis> extractor) {
    Map<String, Diagnosis> found = new LinkedHashMap<>();
    sources.forEach((origin, source) -> {
      Diagnosis diagnosis = extractor.apply(source.state());
      if (diagnosis != null) {
        found.put(origin.label(), diagnosis.prefixed("real_server " + origin.label() + ": "));
      }
    });
    return code.ofEach(Subject.Kind.SOURCE, found);
  }

  /** Returns the status of each source. */
  public List<SourceReport> reports() {
    Map<String, SourceReport> reports = new LinkedHashMap<>();
    sources.forEach((origin, source) -> {
      ServerSourcePoller.State state = source.state();
      Instant answeredAt = state.lastSuccessAt();
      reports.putIfAbsent(
          origin.label(),
          new SourceReport(
              origin.label(),
              state.count(),
              answeredAt == null ? null : answeredAt.truncatedTo(ChronoUnit.MILLIS).toString(),
              Objects.toString(state.fault(), null)));
    });
    return List.copyOf(reports.values());
  }

  /** Stops all sources. Their last server lists stay on disk. */
  public void stop() {
    sources.values().forEach(ServerSourcePoller::close);
    sources = Map.of();
    store.await(STORE_TIMEOUT_MILLIS);
  }
}
