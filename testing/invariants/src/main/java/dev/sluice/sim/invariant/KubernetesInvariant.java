package dev.sluice.sim.invariant;

import dev.sluice.director.port.DirectorEffect;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedKubernetesApi;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#KUBERNETES}: among directors that are in contact, exactly one allocates
 * the addresses of Kubernetes Services if any can, and no backup preempts before it has the
 * master's Services. An audit runs every 100 ms of simulated time. {@link InvariantChecker} creates
 * one instance per run, which is used only on the simulation's thread.
 */
final class KubernetesInvariant extends AbstractChecker implements SimulationWatcher {
  private static final long AUDIT_NANOS = 100 * SimulationTime.MILLI;

  /** Until a change has passed a director's threads and reached VRRP or a peer. */
  private static final long NOTICE = 1_500 * SimulationTime.MILLI;

  /** Until directors have found each other again and settled who does what. */
  private static final long SETTLING = 20 * SimulationTime.SECOND;

  private final RunCoverage coverage;
  private final @Nullable SimulatedKubernetesApi api;

  KubernetesInvariant(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
    this.api = world.apiServer();
    if (api != null) {
      audit(api);
    }
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    if (api != null && effect instanceof DirectorEffect.AllocateAddresses) {
      coverage.recordApplied(Invariant.KUBERNETES);
      List<SimulatedHost> _ = requireNoSecondAllocator(api);
    }
  }

  /**
   * Fails if two directors that are in contact allocate at once, and returns the directors that
   * allocate.
   */
  private List<SimulatedHost> requireNoSecondAllocator(SimulatedKubernetesApi api) {
    long now = world.now();
    List<SimulatedHost> allocating =
        world.hosts().stream()
            .filter(one -> api.allocatesSince(one) != SimulationTime.NEVER)
            .toList();
    // A master that is preempted learns of it from the first advert of the next one.
    long begunBy = now - (layout.usesVrrp() ? NOTICE : 0);
    List<SimulatedHost> lasting =
        allocating.stream().filter(one -> api.allocatesSince(one) <= begunBy).toList();
    if (lasting.size() > 1 && !lately(KubernetesInvariant::separates)) {
      throw new Violation(Invariant.KUBERNETES, lasting + " allocate at the same time");
    }
    return allocating;
  }

  private void audit(SimulatedKubernetesApi api) {
    long now = world.now();
    List<SimulatedHost> allocating = requireNoSecondAllocator(api);
    if (now - scenario.lastChange(now, _ -> true) > SETTLING
        && !lately(fault -> separates(fault) || fault.kind().isHandover())) {
      requireAllocator(api, allocating);
    }
    world.cluster().at(now + AUDIT_NANOS, () -> audit(api));
  }

  /**
   * Fails if no director allocates although one could. With VRRP, a master that has the {@code
   * kubernetes} block keeps its instance even without the API server.
   */
  private void requireAllocator(SimulatedKubernetesApi api, List<SimulatedHost> allocating) {
    boolean vrrp = layout.usesVrrp();
    boolean possible =
        world.hosts().stream()
            .anyMatch(one -> api.isConnected(one) && (!vrrp || api.served(one, world.now()) > 0));
    if (possible && allocating.stream().noneMatch(one -> vrrp || api.isConnected(one))) {
      throw new Violation(Invariant.KUBERNETES, "nobody allocates, although a director could");
    }
  }

  /** Checks a director that takes a VIP from a live master. */
  void onPreemption(SimulatedHost host, SimulatedHost master) {
    long now = world.now();
    if (api != null
        && api.served(host, now) < api.served(master, now - NOTICE)
        && now - scenario.lastChange(now, fault -> fault.kind() == Kind.BLOCK_REMOVED) > NOTICE
        && !lately(fault ->
            separates(fault) || (fault.kind().restarts() && fault.director() == master.index()))) {
      throw new Violation(
          Invariant.KUBERNETES, host + " preempts " + master + ", and lacks its Services");
    }
  }

  private boolean lately(Predicate<Fault> which) {
    return scenario.any(world.now() - SETTLING, world.now(), which);
  }

  /** Whether directors that run may not hear each other. */
  private static boolean separates(Fault fault) {
    return switch (fault.kind()) {
      case CABLE,
          ISOLATION,
          PARTITION,
          SPLIT,
          ADVERTS_FILTERED,
          SYNC_FILTERED,
          ONE_WAY,
          FREEZE,
          SLOW_DIRECTOR ->
          true;
      default -> false;
    };
  }
}
