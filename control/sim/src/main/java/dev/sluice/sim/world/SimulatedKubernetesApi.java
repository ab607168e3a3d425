package dev.sluice.sim.world;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorInput.Kubernetes.Origin;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.ScenarioConfigGenerator;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.ArrayList;
import java.util.List;

/**
 * Simulates a Kubernetes API server and each daemon's watch of it, for layouts with Kubernetes.
 *
 * <p>Until the scenario's last fault, a Service is created every few seconds. It gets an address
 * once a connected director that allocates addresses has seen it. Four times a second, each
 * connected director receives the current list, while a disconnected director keeps its last list.
 * No client uses these Services.
 */
public final class SimulatedKubernetesApi implements SimulationWatcher {
  private static final long WATCH_INTERVAL_NANOS = 250 * SimulationTime.MILLI;
  private static final long CREATION_INTERVAL_NANOS = 7 * SimulationTime.SECOND;

  private final SimulatedWorld world;
  private final List<VirtualServer> services;
  private final List<Follower> followers = new ArrayList<>();

  /** The time at which each Service got its address. */
  private final List<Long> allocated = new ArrayList<>();

  /**
   * One director's watch: how many Services it knows, where that list came from, and since when it
   * allocates addresses.
   */
  private static final class Follower {
    int known;
    Origin origin = Origin.NOWHERE;
    long allocatesSince = SimulationTime.NEVER;
  }

  SimulatedKubernetesApi(SimulatedWorld world, ScenarioConfigGenerator files) {
    this.world = world;
    this.services = files.kubernetesServices();
    world.hosts().forEach(_ -> followers.add(new Follower()));
    world.after(WATCH_INTERVAL_NANOS, this::watch);
  }

  private void watch() {
    long created =
        Math.min(world.now(), world.scenario().lastChange()) / CREATION_INTERVAL_NANOS + 1;
    for (SimulatedHost host : world.hosts()) {
      Follower follower = followers.get(host.index());
      if (isConnected(host)) {
        if (allocatesSince(host) != SimulationTime.NEVER
            && allocated.size() < Math.min(created, services.size())) {
          allocated.add(world.now());
        }
        follower.known = allocated.size();
        follower.origin = Origin.API_SERVER;
      } else if (follower.origin != Origin.NOWHERE && !(host.runs() && hasBlock(host))) {
        follower.origin = Origin.DISK;
      } else if (follower.origin == Origin.API_SERVER) {
        follower.origin = Origin.MEMORY;
      }
      host.setKubernetesState(
          new DirectorInput.Kubernetes(services.subList(0, follower.known), follower.origin));
    }
    world.after(WATCH_INTERVAL_NANOS, this::watch);
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (!world.hosts().get(fault.director()).runs()) {
      followers.get(fault.director()).allocatesSince = SimulationTime.NEVER;
    }
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    if (effect instanceof DirectorEffect.AllocateAddresses(boolean allocates)) {
      followers.get(host.index()).allocatesSince = allocates ? world.now() : SimulationTime.NEVER;
    }
  }

  /** Returns whether a director's configuration currently has the {@code kubernetes} block. */
  public boolean hasBlock(SimulatedHost host) {
    return !world.has(Fault.Kind.BLOCK_REMOVED, host);
  }

  /** Returns whether a director is currently connected to the API server. */
  public boolean isConnected(SimulatedHost host) {
    return host.runs()
        && host.linked()
        && hasBlock(host)
        && !world.has(Fault.Kind.ISOLATION, host)
        && !world.has(Fault.Kind.API_LOST, host);
  }

  /**
   * Returns since when a director has been the one that allocates addresses, or {@link
   * SimulationTime#NEVER} if it does not allocate.
   */
  public long allocatesSince(SimulatedHost host) {
    return host.runs() ? followers.get(host.index()).allocatesSince : SimulationTime.NEVER;
  }

  /**
   * Returns how many of the Services that had an address by {@code allocatedBy} a director knows.
   */
  public long served(SimulatedHost host, long allocatedBy) {
    return hasBlock(host)
        ? allocated.stream()
            .limit(followers.get(host.index()).known)
            .filter(at -> at <= allocatedBy)
            .count()
        : 0;
  }
}
