package dev.sluice.sim.invariant;

import dev.sluice.director.port.Effect;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.ApiServer;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Judges who allocates the addresses of Kubernetes Services, and who takes them over. */
final class KubernetesInvariant extends Witness implements Watcher {
  private static final long AUDIT_NANOS = 100 * Time.MILLI;

  /** Until a change has passed a director's threads and reached VRRP or a peer. */
  private static final long NOTICE = 1_500 * Time.MILLI;

  /** Until directors have found each other again and settled who does what. */
  private static final long SETTLING = 20 * Time.SECOND;

  private final Findings findings;
  private final @Nullable ApiServer api;

  KubernetesInvariant(World world, Findings findings) {
    super(world);
    this.findings = findings;
    this.api = world.apiServer();
    if (api != null) {
      audit(api);
    }
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    if (api != null && effect instanceof Effect.AllocateAddresses) {
      findings.apply(Invariant.KUBERNETES);
      List<Machine> _ = requireOneAtMost(api);
    }
  }

  /** Returns those that allocate. */
  private List<Machine> requireOneAtMost(ApiServer api) {
    long now = world.now();
    List<Machine> allocating =
        world.machines().stream().filter(one -> api.allocatesSince(one) != Time.NEVER).toList();
    // A master that is preempted learns of it from the first advert of the next one.
    long begunBy = now - (layout.usesVrrp() ? NOTICE : 0);
    List<Machine> lasting =
        allocating.stream().filter(one -> api.allocatesSince(one) <= begunBy).toList();
    if (lasting.size() > 1 && !lately(KubernetesInvariant::separates)) {
      throw new Violation(Invariant.KUBERNETES, lasting + " allocate at the same time");
    }
    return allocating;
  }

  private void audit(ApiServer api) {
    long now = world.now();
    List<Machine> allocating = requireOneAtMost(api);
    if (now - story.lastChange(now, _ -> true) > SETTLING
        && !lately(fault -> separates(fault) || fault.kind().isOrder())) {
      requireAllocator(api, allocating);
    }
    world.cluster().at(now + AUDIT_NANOS, () -> audit(api));
  }

  /** A master that has the block keeps its instance, also without the API server. */
  private void requireAllocator(ApiServer api, List<Machine> allocating) {
    boolean vrrp = layout.usesVrrp();
    boolean possible =
        world.machines().stream()
            .anyMatch(one -> api.isConnected(one) && (!vrrp || api.served(one, world.now()) > 0));
    if (possible && allocating.stream().noneMatch(one -> vrrp || api.isConnected(one))) {
      throw new Violation(Invariant.KUBERNETES, "nobody allocates, although a director could");
    }
  }

  /** A director takes an address from a living master. */
  void preempts(Machine machine, Machine master) {
    long now = world.now();
    if (api != null
        && api.served(machine, now) < api.served(master, now - NOTICE)
        && now - story.lastChange(now, fault -> fault.kind() == Kind.BLOCK_REMOVED) > NOTICE
        && !lately(fault ->
            separates(fault) || (fault.kind().restarts() && fault.director() == master.index()))) {
      throw new Violation(
          Invariant.KUBERNETES, machine + " preempts " + master + ", and lacks its Services");
    }
  }

  private boolean lately(Predicate<Fault> which) {
    return story.any(world.now() - SETTLING, world.now(), which);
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
