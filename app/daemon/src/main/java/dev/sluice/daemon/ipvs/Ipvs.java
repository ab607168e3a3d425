package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsAnswer;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsRules;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.ipvs.ListingOrder;
import dev.sluice.api.problem.Problem;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.ipvs.table.KernelRules;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.daemon.plane.PlaneDecision;
import dev.sluice.director.manual.IpvsMapping;
import dev.sluice.director.manual.ManualRuleTable;
import dev.sluice.director.plan.Shortage;
import dev.sluice.director.plan.TableResult;
import dev.sluice.director.port.Input;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.report.source.CoreTurns;
import dev.sluice.report.source.IpvsSource;
import dev.sluice.report.source.ServiceFacts;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The daemon as ipvsadm sees it: the services of the configuration, and those made by hand, which
 * it changes. Everything happens on the core thread; the reader of a list asks it for each page.
 */
public final class Ipvs implements IpvsSource {
  private static final System.Logger LOG = System.getLogger(Ipvs.class.getName());

  /** The time that a disk has for a small file. */
  private static final long STORE_MILLIS = 1_000;

  private final ServiceFacts services;
  private final DirectorLoop director;
  private final ManualRuleStore store;
  private final PlaneOpener opener;
  private final CoreTurns core;
  private final Estimators estimators = new Estimators();
  private final Listings listings;
  private final RuleCheck check;
  private final SyncDaemons daemons;
  private final BooleanSupplier inKernel;
  private ManualRuleTable byHand = ManualRuleTable.empty();
  private IpvsChange.@Nullable Timeouts timeouts;
  private Set<IpvsKey> shadowed = Set.of();

  /** Makes a plane where none runs yet. */
  @FunctionalInterface
  public interface PlaneOpener {
    /**
     * The plane, in use from now on; null: the operator wants none.
     *
     * @throws PlaneException when this machine cannot carry it
     */
    @Nullable Plane open();
  }

  /**
   * Nothing by hand until {@link #start}.
   *
   * @param inKernel whether the kernel's IPVS forwards, or would; asked on any thread
   */
  public Ipvs(
      ServiceFacts services,
      DirectorLoop director,
      ManualRuleStore store,
      PlaneOpener opener,
      CoreTurns core,
      SyncDaemons daemons,
      BooleanSupplier inKernel) {
    this.services = services;
    this.director = director;
    this.store = store;
    this.opener = opener;
    this.core = core;
    this.daemons = daemons;
    this.inKernel = inKernel;
    this.listings = new Listings(services, estimators, core);
    this.check = new RuleCheck(services, opener);
  }

  /**
   * Takes up what a predecessor that was killed had. The plane hears of it with the first
   * configuration, or with the next change where there is none: in between the pinned plane would
   * lose the one or the other.
   */
  public void start(boolean flush) {
    IpvsRules kept = flush ? store.flush() : store.load();
    if (kept == null) {
      return;
    }
    byHand = ManualRuleTable.of(kept.rules());
    timeouts = kept.timeouts();
    daemons.restore(kept.daemons() == null ? List.of() : kept.daemons());
    LOG.log(
        System.Logger.Level.INFO,
        "restored {0} services that were added with ipvsadm",
        byHand.rules().size());
    TableResult _ = give();
  }

  /** A configuration has taken effect: its services win over those of the same key made by hand. */
  public void configured() {
    var now = new HashSet<IpvsKey>();
    for (IpvsRules.Rule rule : byHand.rules()) {
      IpvsKey key = rule.service().key();
      if (configured(key)) {
        now.add(key);
        if (!shadowed.contains(key)) {
          LOG.log(
              System.Logger.Level.WARNING,
              "{0} was added with ipvsadm and is now in the configuration, which takes"
                  + " precedence; the ipvsadm service returns if the configuration drops it",
              key);
        }
      }
    }
    shadowed = now;
    tellTimeouts(services.plane());
  }

  private boolean configured(IpvsKey key) {
    return services.view().configured(IpvsMapping.key(key));
  }

  /** Makes changes in this order; each has an outcome of its own. Not on the core thread. */
  public IpvsAnswer change(List<IpvsChange> changes) {
    if (!inKernel.getAsBoolean()) {
      return new IpvsAnswer(core.take(() -> ofDaemon(changes)));
    }
    Predicate<IpvsKey> ours = key -> configured(key) || byHand.rule(key).isPresent();
    try {
      List<IpvsKey> listed = KernelChanges.list(changes);
      return core.take(() -> {
        try (KernelRules kernel = KernelRules.open()) {
          var _ = opener.open();
          return new IpvsAnswer(
              new KernelChanges(kernel, listed, ours, this::ofDaemon).make(changes));
        }
      });
    } catch (SyscallException | PlaneException | IllegalArgumentException e) {
      return new IpvsAnswer(
          Collections.nCopies(changes.size(), IpvsOutcome.invalid(String.valueOf(e.getMessage()))));
    }
  }

  private List<IpvsOutcome> ofDaemon(List<IpvsChange> changes) {
    IpvsDaemon daemon = changes.size() == 1 ? changes.getFirst().daemon() : null;
    var outcomes =
        new ArrayList<>(
            daemon == null
                ? together(changes)
                : List.of(
                    changes.getFirst().operation() == IpvsChange.Operation.START_DAEMON
                        ? daemons.start(daemon)
                        : daemons.stop(daemon.role())));
    store.save(byHand, timeouts, daemons.byHand());
    for (int i = 0; i < outcomes.size(); i++) {
      if (outcomes.get(i).done()) {
        outcomes.set(i, noted(changes.get(i)));
      }
    }
    return outcomes;
  }

  /** Waits until a successor would find the changes, at most a second; from any other thread. */
  public void awaitStored() {
    store.await(STORE_MILLIS);
  }

  /** It is done, and there may be something to know of it. */
  private IpvsOutcome noted(IpvsChange change) {
    IpvsService service = change.service();
    String note = service == null ? null : services.unreached(IpvsMapping.key(service.key()));
    return note == null ? IpvsOutcome.DONE : new IpvsOutcome(IpvsOutcome.Result.DONE, note);
  }

  /**
   * Gives the plane all changes at once. If it has no room, halves of them show which ones do not
   * fit.
   */
  private List<IpvsOutcome> together(List<IpvsChange> changes) {
    String fault = changes.size() == 1 ? check.fault(changes.getFirst()) : null;
    if (fault != null) {
      return List.of(IpvsOutcome.invalid(fault));
    }
    ManualRuleTable before = byHand;
    ManualRuleTable.Steps steps = before.on(changes, this::configured, check::carried);
    byHand = steps.table();
    var outcomes = new ArrayList<>(steps.outcomes());
    for (int i = 0; i < outcomes.size(); i++) {
      if (outcomes.get(i).done()) {
        effects(changes.get(i));
      }
    }
    if (byHand == before) {
      return outcomes;
    }
    TableResult result = give();
    Shortage shortage = result.shortage();
    if (!shortage.reasons().isEmpty()) {
      byHand = before;
      TableResult _ = give();
      int half = changes.size() / 2;
      if (half == 0 || shortage.growing()) {
        return Collections.nCopies(
            changes.size(),
            new IpvsOutcome(IpvsOutcome.Result.NO_ROOM, String.join("; ", shortage.lines())));
      }
      outcomes.clear();
      outcomes.addAll(together(changes.subList(0, half)));
      outcomes.addAll(together(changes.subList(half, changes.size())));
    } else if (!result.refusal().isEmpty() && outcomes.getLast().done()) {
      outcomes.set(
          outcomes.size() - 1,
          IpvsOutcome.invalid(
              "the change was accepted, but the forwarding plane has not applied it yet: "
                  + result.refusal()));
    }
    return outcomes;
  }

  /** Why none of the changes was made; null: one was. */
  public static @Nullable String refusal(IpvsAnswer answer) {
    List<IpvsOutcome> all = answer.outcomes();
    return all.isEmpty() || all.stream().anyMatch(IpvsOutcome::done)
        ? null
        : all.getFirst().detail();
  }

  private TableResult give() {
    return director.change(new Input.ManualServices(IpvsMapping.services(byHand)));
  }

  private void effects(IpvsChange change) {
    Plane plane = services.plane();
    switch (change.operation()) {
      case ZERO, ZERO_ALL -> {
        if (plane != null) {
          VirtualServer.Key only = change.key() == null ? null : IpvsMapping.key(change.key());
          estimators.zero(plane.counters(), k -> only == null || k.equals(only));
        }
      }
      case SET_TIMEOUTS -> {
        IpvsChange.Timeouts next = change.timeouts();
        if (next != null) {
          timeouts = next.over(shownTimeouts());
          tellTimeouts(plane);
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
        // The table says it all.
      }
    }
  }

  /** {@code ipvsadm --set} counts until the daemon ends, whatever the configuration says. */
  public void tellTimeouts(@Nullable Plane plane) {
    IpvsChange.Timeouts set = timeouts;
    if (plane != null && set != null) {
      plane.timeouts(IpvsMapping.timeouts(set));
    }
  }

  private IpvsChange.Timeouts shownTimeouts() {
    Plane plane = services.plane();
    if (timeouts != null) {
      return timeouts;
    }
    return plane == null ? IpvsChange.Timeouts.DEFAULT : IpvsMapping.timeouts(plane.timeouts());
  }

  /** Housekeeping, once a second. */
  public void tick() {
    store.tick();
    daemons.tick();
    Plane plane = services.plane();
    if (plane != null) {
      estimators.tick(plane);
      daemons.timeouts(plane.timeouts());
    }
  }

  /**
   * The services, made while they are read; from any thread but the core's.
   *
   * @param only null: all
   * @param templates count those that lead to each server: the whole connection table is read
   */
  public IpvsTable table(@Nullable IpvsKey only, boolean templates) {
    return table(only, templates, false);
  }

  private IpvsTable table(@Nullable IpvsKey only, boolean templates, boolean sorted) {
    Map<Listings.Place, Long> persistent = templates ? listings.templates() : Map.of();
    return core.take(() ->
        listings.table(only, sorted, byHand, shownTimeouts(), persistent).with(daemons.running()));
  }

  @Override
  public Map<VirtualServer.Key, Map<RealKey, Long>> templates() {
    var all = new HashMap<VirtualServer.Key, Map<RealKey, Long>>();
    listings
        .templates()
        .forEach((at, count) ->
            all.computeIfAbsent(at.service(), _ -> new HashMap<>()).put(at.real(), count));
    return all;
  }

  /** What ipvsadm lists: the {@link #table}, or all that the kernel's IPVS has. */
  public IpvsTable listing(@Nullable IpvsKey only, boolean templates, boolean sorted) {
    if (!listsKernel()) {
      return table(only, templates, sorted);
    }
    IpvsTable all = listings.ofKernel(only);
    return sorted ? ListingOrder.sorted(all) : all;
  }

  private boolean listsKernel() {
    return inKernel.getAsBoolean()
        && (services.plane() != null || PlaneDecision.ipvsLack().isEmpty());
  }

  @Override
  public IpvsTable.Statistics statistics(VirtualServer.Key service, Plane.Counters now) {
    return estimators.service(service, now);
  }

  @Override
  public IpvsTable.Statistics statistics(
      VirtualServer.Key service, RealKey real, Plane.Counters now) {
    return estimators.real(service, real, now);
  }

  /** The faults of the sync daemons. On the core thread. */
  public List<Problem> problems() {
    return Stream.concat(daemons.problems().stream(), store.problems().stream()).toList();
  }

  /** The connections, without services, made while they are read; as {@link #table}. */
  public IpvsTable connections() {
    if (listsKernel()) {
      try (KernelRules kernel = KernelRules.open()) {
        return kernel.connections();
      }
    }
    return core.take(() ->
        new IpvsTable(
            services.connectionTableSize(), shownTimeouts(), List.of(), listings.connections()));
  }

  /**
   * The daemon ends in good order.
   *
   * @param keepPlane its rules go on in the kernel, and the next daemon takes them up
   */
  public void stop(boolean keepPlane) {
    daemons.close(keepPlane);
    if (!keepPlane) {
      store.clear();
    }
    store.await(STORE_MILLIS);
  }
}
