package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsAnswer;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsListingSorter;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsRules;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.problem.Problem;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.ipvs.table.KernelIpvsRuleTable;
import dev.sluice.daemon.ipvs.table.MissedServices;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.daemon.plane.PlaneKindDecision;
import dev.sluice.director.manual.IpvsadmRecordConverter;
import dev.sluice.director.manual.IpvsadmServiceTable;
import dev.sluice.director.plan.CapacityShortage;
import dev.sluice.director.plan.ServiceTableApplyResult;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.HeapLimit;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.report.source.CoreExecutor;
import dev.sluice.report.source.IpvsStatisticsSource;
import dev.sluice.report.source.ServiceStateSources;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests of ipvsadm, the command-line tool of IPVS, whichever data plane forwards. It
 * lists services and connections, and applies changes.
 *
 * <p>Listings include the configured services and the <em>manual</em> services, which were added
 * with ipvsadm. Only manual services are edited here. A change is validated by {@link
 * IpvsadmRuleValidator}, applied to an immutable {@link IpvsadmServiceTable}, and passed to the
 * director, which gives the plane a new table. A change that does not fit into the plane is rolled
 * back. {@link IpvsadmRuleStore} saves the manual rules, so that they last until a reboot. When the
 * kernel's IPVS forwards, {@link IpvsadmChangeDispatcher} sends some changes directly to the
 * kernel.
 *
 * <p>All state belongs to the core thread. {@link #change} and the listing methods are called on
 * the thread that serves the request, and submit their work to the core thread. A listing is
 * fetched one page at a time while the client reads it.
 */
public final class IpvsadmService implements IpvsStatisticsSource {
  private static final System.Logger LOG = System.getLogger(IpvsadmService.class.getName());

  /** How long to wait for the file of manual rules to be written. */
  private static final long STORE_TIMEOUT_MILLIS = 1_000;

  private static final Set<IpvsChange.Operation> ADDITIONS =
      Set.of(IpvsChange.Operation.ADD_SERVICE, IpvsChange.Operation.ADD_SERVER);

  private final ServiceStateSources services;
  private final DirectorLoop director;
  private final IpvsadmRuleStore store;
  private final MissedServices missed;
  private final PlaneOpener opener;
  private final CoreExecutor core;
  private final RateEstimatorTable estimators = new RateEstimatorTable();
  private final RestoredServices restored = new RestoredServices();
  private final IpvsListingBuilder listings;
  private final IpvsadmRuleValidator validator;
  private final SyncDaemonManager syncDaemons;
  private final BooleanSupplier usesKernelIpvs;
  private IpvsadmServiceTable manualRules = IpvsadmServiceTable.empty();

  /** Whether the stored rules have been read, so that a stop may replace them. */
  private boolean started;

  /** Whether the daemon has stopped normally. A change can still arrive afterwards. */
  private boolean stopped;

  /** The timeouts from {@code ipvsadm --set}, or null if none were set. */
  private IpvsChange.@Nullable Timeouts timeouts;

  /** The manual services that a configured service with the same key currently hides. */
  private Set<IpvsKey> shadowedKeys = Set.of();

  /**
   * Loads the data plane on demand, when ipvsadm adds a service to a daemon that has no plane yet.
   */
  @FunctionalInterface
  public interface PlaneOpener {
    /**
     * Returns the plane, which stays in use from then on, or null if the operator has disabled
     * forwarding.
     *
     * @throws PlaneException if the plane cannot be loaded on this host
     */
    @Nullable DataPlane open();
  }

  /**
   * Creates the service. It has no manual rules until {@link #start} is called.
   *
   * @param usesKernelIpvs returns whether the kernel's IPVS forwards, or would if a plane were
   *     loaded; called on any thread
   */
  public IpvsadmService(
      ServiceStateSources services,
      DirectorLoop director,
      IpvsadmRuleStore store,
      MissedServices missed,
      PlaneOpener opener,
      CoreExecutor core,
      SyncDaemonManager syncDaemons,
      BooleanSupplier usesKernelIpvs) {
    this.services = services;
    this.director = director;
    this.store = store;
    this.missed = missed;
    this.opener = opener;
    this.core = core;
    this.syncDaemons = syncDaemons;
    this.usesKernelIpvs = usesKernelIpvs;
    this.listings = new IpvsListingBuilder(services, estimators, core);
    this.validator = new IpvsadmRuleValidator(services, opener);
  }

  /**
   * Restores the manual rules, timeouts and sync daemons of the previous daemon.
   *
   * <p>The plane receives the rules together with the first configuration, or with the next change
   * if the daemon has no configuration. A table that was applied earlier would remove either the
   * configured or the manual services from the plane, which is still forwarding.
   *
   * @param flush whether to drop the stored services instead ({@code lvs_flush})
   */
  public void start(boolean flush) {
    started = true;
    IpvsRules stored = flush ? store.flush() : store.load();
    if (stored == null) {
      return;
    }
    manualRules = IpvsadmServiceTable.of(stored.rules());
    timeouts = stored.timeouts();
    boolean wasStopped = Boolean.TRUE.equals(stored.stopped());
    // A version before 0.4.0 has not noted which services came from a file, and lost all at a
    // restart.
    List<IpvsKey> all = stored.rules().stream().map(rule -> rule.service().key()).toList();
    restored.start(
        Objects.requireNonNullElse(stored.restored(), all), wasStopped, System.nanoTime());
    syncDaemons.restore(stored.daemons() == null ? List.of() : stored.daemons());
    if (wasStopped) {
      save();
    }
    LOG.log(
        System.Logger.Level.INFO,
        "restored {0} services that were added with ipvsadm",
        manualRules.rules().size());
    ServiceTableApplyResult _ = publishRules();
  }

  /**
   * Handles a newly applied configuration. A configured service takes precedence over a manual
   * service with the same key, and this method logs a warning for each new conflict.
   */
  public void configured() {
    var nextShadowed = new HashSet<IpvsKey>();
    for (IpvsRules.Rule rule : manualRules.rules()) {
      IpvsKey key = rule.service().key();
      if (configured(key)) {
        nextShadowed.add(key);
        if (!shadowedKeys.contains(key)) {
          LOG.log(
              System.Logger.Level.WARNING,
              "{0} was added with ipvsadm and is now in the configuration, which takes"
                  + " precedence; the ipvsadm service returns if the configuration drops it",
              key);
        }
      }
    }
    shadowedKeys = nextShadowed;
    applyTimeouts(services.plane());
  }

  private boolean configured(IpvsKey key) {
    return services.view().isConfigured(IpvsadmRecordConverter.key(key));
  }

  /**
   * Applies changes in the given order, and returns a separate outcome for each. Must not be called
   * on the core thread.
   *
   * @param restore whether the changes come from {@code ipvsadm -R}
   */
  public IpvsAnswer change(List<IpvsChange> changes, boolean restore) {
    if (!usesKernelIpvs.getAsBoolean()) {
      return new IpvsAnswer(core.call(() -> applyAndSave(changes, restore, this::applyToDaemon)));
    }
    Predicate<IpvsKey> isManaged = key -> configured(key) || manualRules.rule(key).isPresent();
    try {
      List<IpvsKey> flushCandidates = IpvsadmChangeDispatcher.listFlushCandidates(changes);
      return core.call(() -> {
        try (KernelIpvsRuleTable kernel = KernelIpvsRuleTable.open()) {
          var _ = opener.open();
          var dispatcher =
              new IpvsadmChangeDispatcher(kernel, flushCandidates, isManaged, this::applyToDaemon);
          return new IpvsAnswer(applyAndSave(changes, restore, dispatcher::apply));
        }
      });
    } catch (SyscallException | PlaneException | IllegalArgumentException e) {
      return new IpvsAnswer(
          Collections.nCopies(changes.size(), IpvsOutcome.invalid(String.valueOf(e.getMessage()))));
    }
  }

  private List<IpvsOutcome> applyAndSave(
      List<IpvsChange> changes,
      boolean restore,
      Function<List<IpvsChange>, List<IpvsOutcome>> table) {
    try {
      return restored.apply(
          changes, restore, System.nanoTime(), key -> manualRules.rule(key).isPresent(), table);
    } finally {
      save();
    }
  }

  private void save() {
    store.save(manualRules, timeouts, syncDaemons.manualDaemons(), restored.keys(), stopped);
  }

  private List<IpvsOutcome> applyToDaemon(List<IpvsChange> changes) {
    IpvsDaemon daemon = changes.size() == 1 ? changes.getFirst().daemon() : null;
    var outcomes =
        new ArrayList<>(
            daemon == null
                ? applyBatch(changes)
                : List.of(
                    changes.getFirst().operation() == IpvsChange.Operation.START_DAEMON
                        ? syncDaemons.start(daemon)
                        : syncDaemons.stop(daemon.role())));
    for (int i = 0; i < outcomes.size(); i++) {
      if (outcomes.get(i).done()) {
        outcomes.set(i, doneWithNote(changes.get(i)));
      }
    }
    return outcomes;
  }

  /**
   * Waits up to one second until the changes are on disk, where the next daemon would find them.
   * Must not be called on the core thread.
   */
  public void awaitStored() {
    store.await(STORE_TIMEOUT_MILLIS);
  }

  /** Returns the outcome of a successful change, with a note if no packet can reach the service. */
  private IpvsOutcome doneWithNote(IpvsChange change) {
    IpvsService service = change.service();
    String note =
        service == null
            ? null
            : services.unreachableReason(IpvsadmRecordConverter.key(service.key()));
    return note == null ? IpvsOutcome.DONE : new IpvsOutcome(IpvsOutcome.Result.DONE, note);
  }

  /**
   * Applies all changes with a single update of the plane. If the result exceeds the plane's
   * capacity, rolls the changes back and applies each half recursively, to find out which changes
   * do not fit.
   */
  private List<IpvsOutcome> applyBatch(List<IpvsChange> changes) {
    String fault = changes.size() == 1 ? validator.unreachableReason(changes.getFirst()) : null;
    if (fault != null) {
      return List.of(IpvsOutcome.invalid(fault));
    }
    IpvsadmServiceTable before = manualRules;
    IpvsadmServiceTable.BatchResult steps =
        before.apply(changes, this::configured, validator::validateSupported);
    if (!fitsIntoHeap(steps.table(), before)) {
      String reason =
          "the services and servers would not fit into " + HeapLimit.OF_PROCESS.describe();
      return applyInHalves(changes, reason);
    }
    manualRules = steps.table();
    var outcomes = new ArrayList<>(steps.outcomes());
    for (int i = 0; i < outcomes.size(); i++) {
      if (outcomes.get(i).done()) {
        applySideEffects(changes.get(i));
      }
    }
    if (manualRules == before) {
      return outcomes;
    }
    ServiceTableApplyResult result = publishRules();
    CapacityShortage shortage = result.shortage();
    if (!shortage.reasons().isEmpty()) {
      manualRules = before;
      ServiceTableApplyResult _ = publishRules();
      String reason = String.join("; ", shortage.lines());
      return shortage.growing() ? noRoom(changes, reason) : applyInHalves(changes, reason);
    } else if (!result.refusal().isEmpty() && outcomes.getLast().done()) {
      outcomes.set(
          outcomes.size() - 1,
          IpvsOutcome.invalid(
              "the change was accepted, but the forwarding plane has not applied it yet: "
                  + result.refusal()));
    }
    return outcomes;
  }

  private boolean fitsIntoHeap(IpvsadmServiceTable next, IpvsadmServiceTable before) {
    long bytes = next.heapBytes();
    return bytes <= before.heapBytes()
        || bytes <= HeapLimit.OF_PROCESS.serviceBytes() - services.view().plan().heapBytes();
  }

  private List<IpvsOutcome> applyInHalves(List<IpvsChange> changes, String reason) {
    int half = changes.size() / 2;
    if (half == 0) {
      return noRoom(changes, reason);
    }
    var outcomes = new ArrayList<>(applyBatch(changes.subList(0, half)));
    List<IpvsChange> rest = changes.subList(half, changes.size());
    // Trying each further addition would cost two tables for each of thousands of lines.
    boolean full =
        outcomes.getLast().result() == IpvsOutcome.Result.NO_ROOM
            && rest.stream().map(IpvsChange::operation).allMatch(ADDITIONS::contains);
    outcomes.addAll(full ? Collections.nCopies(rest.size(), outcomes.getLast()) : applyBatch(rest));
    return outcomes;
  }

  private static List<IpvsOutcome> noRoom(List<IpvsChange> changes, String reason) {
    return Collections.nCopies(changes.size(), new IpvsOutcome(IpvsOutcome.Result.NO_ROOM, reason));
  }

  /** Returns whether none of the changes was applied. */
  public static boolean changedNothing(IpvsAnswer response) {
    return response.outcomes().stream().noneMatch(IpvsOutcome::done);
  }

  private ServiceTableApplyResult publishRules() {
    return director.processServiceChange(
        new DirectorInput.ManualServices(IpvsadmRecordConverter.services(manualRules)));
  }

  private void applySideEffects(IpvsChange change) {
    DataPlane plane = services.plane();
    switch (change.operation()) {
      case ZERO, ZERO_ALL -> {
        if (plane != null) {
          VirtualServer.Key only =
              change.key() == null ? null : IpvsadmRecordConverter.key(change.key());
          estimators.zero(plane.counters(), k -> only == null || k.equals(only));
        }
      }
      case SET_TIMEOUTS -> {
        IpvsChange.Timeouts next = change.timeouts();
        if (next != null) {
          timeouts = next.withFallback(effectiveTimeouts());
          applyTimeouts(plane);
        }
      }
      case ADD_SERVICE,
          EDIT_SERVICE,
          DELETE_SERVICE,
          FLUSH,
          ADD_SERVER,
          EDIT_SERVER,
          DELETE_SERVER,
          START_DAEMON,
          STOP_DAEMON,
          ADD_LOCAL_ADDRESS,
          DELETE_LOCAL_ADDRESS -> {
        // These changes have no effect beyond the rule table.
      }
    }
  }

  /**
   * Gives the plane the timeouts from {@code ipvsadm --set}. They override the configuration until
   * a reboot.
   */
  public void applyTimeouts(@Nullable DataPlane plane) {
    IpvsChange.Timeouts current = timeouts;
    if (plane != null && current != null) {
      plane.timeouts(IpvsadmRecordConverter.timeouts(current));
    }
  }

  private IpvsChange.Timeouts effectiveTimeouts() {
    DataPlane plane = services.plane();
    if (timeouts != null) {
      return timeouts;
    }
    return plane == null
        ? IpvsChange.Timeouts.DEFAULT
        : IpvsadmRecordConverter.timeouts(plane.timeouts());
  }

  /** Retries failed writes and sync daemons, and updates the rates. Called once a second. */
  public void tick() {
    store.tick();
    missed.tick(() ->
        services.view().effectiveTable().services().stream()
            .map(service -> IpvsadmRecordConverter.key(service.key())));
    syncDaemons.tick();
    DataPlane plane = services.plane();
    if (plane != null) {
      estimators.tick(plane);
      syncDaemons.timeouts(plane.timeouts());
    }
  }

  /**
   * Returns the daemon's services as a list that is produced while it is read. Must not be called
   * on the core thread.
   *
   * @param only the only service to list, or null for all services
   * @param countTemplates whether to count the persistence templates of each server, which requires
   *     reading the whole connection table
   */
  public IpvsTable table(@Nullable IpvsKey only, boolean countTemplates) {
    return table(only, countTemplates, false);
  }

  private IpvsTable table(@Nullable IpvsKey only, boolean countTemplates, boolean sorted) {
    Map<IpvsListingBuilder.ServerRef, Long> templateCounts =
        countTemplates ? listings.countTemplates() : Map.of();
    return core.call(() ->
        listings
            .table(only, sorted, manualRules, effectiveTimeouts(), templateCounts)
            .with(syncDaemons.running()));
  }

  @Override
  public Map<VirtualServer.Key, Map<RealKey, Long>> templates() {
    var all = new HashMap<VirtualServer.Key, Map<RealKey, Long>>();
    listings
        .countTemplates()
        .forEach((server, count) ->
            all.computeIfAbsent(server.service(), _ -> new HashMap<>()).put(server.real(), count));
    return all;
  }

  /**
   * Returns the table that ipvsadm lists: the kernel's complete table if the kernel's IPVS
   * forwards, and otherwise the daemon's {@link #table}.
   */
  public IpvsTable listing(@Nullable IpvsKey only, boolean countTemplates, boolean sorted) {
    if (!shouldListKernel()) {
      return table(only, countTemplates, sorted);
    }
    IpvsTable all = listings.kernelTable(only);
    return sorted ? IpvsListingSorter.sorted(all) : all;
  }

  private boolean shouldListKernel() {
    return usesKernelIpvs.getAsBoolean()
        && (services.plane() != null || PlaneKindDecision.ipvsUnavailableReason().isEmpty());
  }

  @Override
  public IpvsTable.Statistics statistics(VirtualServer.Key service, DataPlane.Counters current) {
    return estimators.serviceStatistics(service, current);
  }

  @Override
  public IpvsTable.Statistics statistics(
      VirtualServer.Key service, RealKey real, DataPlane.Counters current) {
    return estimators.serverStatistics(service, real, current);
  }

  /**
   * Returns the problems of the sync daemons and of the file of manual rules. Must be called on the
   * core thread.
   */
  public List<Problem> problems() {
    return Stream.of(syncDaemons.problems(), store.problems(), missed.problems())
        .flatMap(List::stream)
        .toList();
  }

  /**
   * Returns a table that has the connections but no services. As with {@link #table}, the list is
   * produced while it is read.
   */
  public IpvsTable connections() {
    if (shouldListKernel()) {
      try (KernelIpvsRuleTable kernel = KernelIpvsRuleTable.open()) {
        return kernel.connections();
      }
    }
    return core.call(() ->
        new IpvsTable(
            services.connectionTableSize(),
            effectiveTimeouts(),
            List.of(),
            listings.connections()));
  }

  /** Returns the entries of the data plane's connection table, which are read during iteration. */
  public Iterable<DataPlane.Connection> tableEntries() {
    return listings.entries(false);
  }

  /**
   * Stops the sync daemons, and stores the rules for the next daemon, when the daemon stops
   * normally.
   *
   * @param keepPlane whether forwarding continues in the kernel
   * @param flush whether the services end here ({@code lvs_flush_on_stop})
   */
  public void stop(boolean keepPlane, boolean flush) {
    if (started && !keepPlane) {
      manualRules = flush ? IpvsadmServiceTable.empty() : manualRules;
      stopped = true;
      save();
    }
    syncDaemons.close(keepPlane);
    store.await(STORE_TIMEOUT_MILLIS);
  }
}
