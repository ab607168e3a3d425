package dev.sluice.director.election;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.readiness.ReadinessEvaluator;
import dev.sluice.director.readiness.VipServiceFinder;
import dev.sluice.sync.DirectorSummary.Impairment;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the faults that this daemon has been unable to repair, for each VRRP instance. The peers
 * learn of an impairment at once, and a master steps down for it only later. Two directors with the
 * same fault therefore know of each other's before either moves a VIP.
 */
public final class ImpairmentTracker {
  /** With the tolerance of the check engine, a check is then 10 s past its interval and timeout. */
  private static final long STALE_CHECKS_DELAY_NANOS = 5 * ClockReading.SECOND;

  /** The driver retries every second, and most errors of the kernel pass sooner than this. */
  private static final long MISSING_OBJECT_DELAY_NANOS = 3 * ClockReading.SECOND;

  /** The load of a master can be what stops its checks, so it does not preempt again at once. */
  private static final long RECOVERY_HOLD_NANOS = 30 * ClockReading.SECOND;

  /**
   * A backup cannot tell whether the kernel would now accept the object, so it remembers the fault.
   * The time doubles whenever the fault returns, because each test costs an outage.
   */
  private static final long MIN_MEMORY_NANOS = 60 * ClockReading.SECOND;

  private static final long MAX_MEMORY_NANOS = 24 * 3600 * ClockReading.SECOND;

  private final ServiceCatalog catalog;
  private final ReadinessEvaluator readiness;
  private DirectorInput.ChecksNotRunning notRunning = DirectorInput.ChecksNotRunning.NONE;
  private final Map<String, State> states = new HashMap<>();

  /** The instances whose checks do not run, or null if they have to be found again. */
  private @Nullable Set<String> staleInstances;

  /** The faults of one instance. */
  private static final class State {
    long staleSince = ClockReading.NEVER;
    long recoveredAt = Long.MIN_VALUE;
    long missingSince = ClockReading.NEVER;
    String missingObject = "";

    /** The missing object if it is an address, and how it was configured when it failed. */
    @Nullable InetAddress missingAddress;

    List<?> missingSettings = List.of();
    long rememberedUntil = Long.MIN_VALUE;
    long memoryNanos;
    Impairment impairment = Impairment.NONE;
    boolean lasting;
    @Nullable String hold;
  }

  public ImpairmentTracker(ServiceCatalog catalog, ReadinessEvaluator readiness) {
    this.catalog = catalog;
    this.readiness = readiness;
  }

  /** Records the checks that do not run. */
  public void on(DirectorInput.ChecksNotRunning input) {
    notRunning = input;
    invalidate();
  }

  /** Notes that the instances or their services have changed. */
  void invalidate() {
    staleInstances = null;
  }

  /**
   * Evaluates the instances. The director's tick of one second is precise enough for the delays.
   */
  void update(
      Configuration configuration, VrrpStatus status, MasterTracker masters, ClockReading now) {
    if (states.isEmpty()
        && status.unrepaired().isEmpty()
        && notRunning.equals(DirectorInput.ChecksNotRunning.NONE)) {
      return;
    }
    if (staleInstances == null) {
      staleInstances =
          status.instances().stream()
              .filter(i -> hasStaleChecks(configuration, i))
              .map(Instance::name)
              .collect(Collectors.toSet());
    }
    states
        .keySet()
        .retainAll(status.instances().stream().map(Instance::name).collect(Collectors.toSet()));
    for (Instance instance : status.instances()) {
      boolean stale = staleInstances.contains(instance.name());
      VrrpStatus.Unrepaired missing = status.unrepaired().get(instance.name());
      if (stale || missing != null || states.containsKey(instance.name())) {
        State state = states.computeIfAbsent(instance.name(), _ -> new State());
        updateChecks(state, stale, now.nanos());
        forgetChangedObject(state, instance.name(), missing, configuration);
        updateObjects(state, instance, missing, masters.routerOf(instance), now.nanos());
        summarize(state, now.nanos());
      }
    }
    states.values().removeIf(state -> state.hold == null && state.memoryNanos == 0);
  }

  private static void updateChecks(State state, boolean stale, long now) {
    state.staleSince = stale ? Math.min(state.staleSince, now) : ClockReading.NEVER;
    if (stale && now - state.staleSince >= STALE_CHECKS_DELAY_NANOS) {
      state.recoveredAt = now + RECOVERY_HOLD_NANOS;
    }
  }

  /** A remembered failure says nothing about an object whose configuration has changed since. */
  private static void forgetChangedObject(
      State state,
      String instance,
      VrrpStatus.@Nullable Unrepaired missing,
      Configuration configuration) {
    if (!settingsOf(state.missingAddress, instance, configuration).equals(state.missingSettings)) {
      state.missingSince = ClockReading.NEVER;
      state.rememberedUntil = Long.MIN_VALUE;
      state.memoryNanos = 0;
    }
    state.missingAddress = missing == null ? state.missingAddress : missing.address();
    state.missingSettings = settingsOf(state.missingAddress, instance, configuration);
  }

  /** Returns the instance's lines for an address, or its routes and rules if that is null. */
  private static List<?> settingsOf(
      @Nullable InetAddress address, String instance, Configuration configuration) {
    return configuration.vrrpInstances().stream()
        .filter(configured -> configured.name().equals(instance))
        .map(VrrpInstance::held)
        .flatMap(held ->
            address == null
                ? Stream.concat(held.routes().stream(), held.rules().stream())
                : Stream.concat(held.addresses().stream(), held.excludedAddresses().stream())
                    .filter(line -> line.address().equals(address)))
        .toList();
  }

  private static void updateObjects(
      State state,
      Instance instance,
      VrrpStatus.@Nullable Unrepaired missing,
      @Nullable Router master,
      long now) {
    boolean isMaster = instance.state() == VrrpState.MASTER;
    if (missing != null) {
      state.missingSince = Math.min(state.missingSince, now);
      state.missingObject = missing.object();
      return;
    }
    boolean leftWithFault = !isMaster && state.lasting && state.missingSince != ClockReading.NEVER;
    state.missingSince = ClockReading.NEVER;
    if (leftWithFault) {
      state.memoryNanos = Math.clamp(2 * state.memoryNanos, MIN_MEMORY_NANOS, MAX_MEMORY_NANOS);
    }
    // If the successor has the same fault, the cause is probably common to both and still there.
    boolean shared =
        now < state.rememberedUntil
            && master != null
            && master.impairment() == Impairment.MISSING_OBJECT;
    if (isMaster) {
      state.rememberedUntil = Math.min(state.rememberedUntil, now);
    } else if (leftWithFault || shared) {
      state.rememberedUntil = now + state.memoryNanos;
    }
    if (now >= state.rememberedUntil + MAX_MEMORY_NANOS) {
      state.memoryNanos = 0;
    }
  }

  private static void summarize(State state, long now) {
    boolean stale = state.staleSince != ClockReading.NEVER;
    boolean missing = state.missingSince != ClockReading.NEVER;
    if (missing || now < state.rememberedUntil) {
      state.impairment = Impairment.MISSING_OBJECT;
      state.lasting = missing && now - state.missingSince >= MISSING_OBJECT_DELAY_NANOS;
      state.hold = "this director could not restore " + state.missingObject + " as master";
    } else {
      state.impairment = stale ? Impairment.STALE_CHECKS : Impairment.NONE;
      state.lasting = stale && now - state.staleSince >= STALE_CHECKS_DELAY_NANOS;
      state.hold =
          stale
              ? "the checks of this director do not run"
              : now < state.recoveredAt
                  ? "the checks of this director have only just begun to run again"
                  : null;
    }
  }

  private boolean hasStaleChecks(Configuration configuration, Instance instance) {
    Set<InetAddress> addresses =
        Stream.concat(instance.addresses().stream(), instance.excluded().stream())
            .collect(Collectors.toSet());
    VipServiceFinder finder = readiness.finder();
    return TrackedPrograms.of(configuration, List.of(instance.name()))
            .anyMatch(program -> notRunning.programs().contains(program.name()))
        || notRunning.pools().stream()
            .flatMap(pool -> catalog.plan().members(pool).stream())
            .anyMatch(service -> finder.belongsTo(service, addresses));
  }

  /** Returns the impairment of the named instance. */
  Impairment of(String instance) {
    State state = states.get(instance);
    return state == null ? Impairment.NONE : state.impairment;
  }

  /**
   * Returns the impairment for which a master should step down, which is none until it has lasted.
   */
  public Impairment lasting(String instance) {
    State state = states.get(instance);
    return state == null || !state.lasting ? Impairment.NONE : state.impairment;
  }

  /** Returns whether any instance has a {@link #lasting} impairment. */
  public boolean isAnyLasting() {
    return !states.isEmpty() && states.values().stream().anyMatch(state -> state.lasting);
  }

  /** Returns why the named instance should not preempt, or null if it may. */
  @Nullable String preemptionHold(String instance) {
    State state = states.get(instance);
    return state == null ? null : state.hold;
  }

  /** Returns whether no instance has a fault now, or had one recently. */
  boolean isEmpty() {
    return states.isEmpty();
  }
}
