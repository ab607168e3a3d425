package dev.sluice.sim.world;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Input.Kubernetes.Origin;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Configurations;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Time;
import java.util.ArrayList;
import java.util.List;

/**
 * The API server of a layout with Kubernetes, and each daemon's watch of it. Until the last fault a
 * Service is created every few seconds; it has an address once an allocating director has seen it.
 * No client uses the Services.
 */
public final class ApiServer implements Watcher {
  private static final long WATCH_NANOS = 250 * Time.MILLI;
  private static final long CREATION_NANOS = 7 * Time.SECOND;

  private final World world;
  private final List<VirtualServer> services;
  private final List<Follower> followers = new ArrayList<>();

  /** When each Service got its address. */
  private final List<Long> allocated = new ArrayList<>();

  private static final class Follower {
    int known;
    Origin origin = Origin.NOWHERE;
    long allocatesSince = Time.NEVER;
  }

  ApiServer(World world, Configurations files) {
    this.world = world;
    this.services = files.clusterServices();
    world.machines().forEach(_ -> followers.add(new Follower()));
    world.after(WATCH_NANOS, this::watch);
  }

  private void watch() {
    long created = Math.min(world.now(), world.story().lastChange()) / CREATION_NANOS + 1;
    for (Machine machine : world.machines()) {
      Follower its = followers.get(machine.index());
      if (isConnected(machine)) {
        if (allocatesSince(machine) != Time.NEVER
            && allocated.size() < Math.min(created, services.size())) {
          allocated.add(world.now());
        }
        its.known = allocated.size();
        its.origin = Origin.API_SERVER;
      } else if (its.origin != Origin.NOWHERE && !(machine.runs() && hasBlock(machine))) {
        its.origin = Origin.DISK;
      } else if (its.origin == Origin.API_SERVER) {
        its.origin = Origin.MEMORY;
      }
      machine.follow(new Input.Kubernetes(services.subList(0, its.known), its.origin));
    }
    world.after(WATCH_NANOS, this::watch);
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (!world.machines().get(fault.director()).runs()) {
      followers.get(fault.director()).allocatesSince = Time.NEVER;
    }
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    if (effect instanceof Effect.AllocateAddresses(boolean allocates)) {
      followers.get(machine.index()).allocatesSince = allocates ? world.now() : Time.NEVER;
    }
  }

  /** Whether a director's file has the block {@code kubernetes}. */
  public boolean hasBlock(Machine machine) {
    return !world.has(Fault.Kind.BLOCK_REMOVED, machine);
  }

  /** Whether a director follows the cluster now. */
  public boolean isConnected(Machine machine) {
    return machine.runs()
        && machine.linked()
        && hasBlock(machine)
        && !world.has(Fault.Kind.ISOLATION, machine)
        && !world.has(Fault.Kind.API_LOST, machine);
  }

  /** Since when a daemon has been told to allocate; {@link Time#NEVER}: it does not. */
  public long allocatesSince(Machine machine) {
    return machine.runs() ? followers.get(machine.index()).allocatesSince : Time.NEVER;
  }

  /** How many Services a director has been told of, of those that had an address at some time. */
  public long served(Machine machine, long allocatedBy) {
    return hasBlock(machine)
        ? allocated.stream()
            .limit(followers.get(machine.index()).known)
            .filter(at -> at <= allocatedBy)
            .count()
        : 0;
  }
}
