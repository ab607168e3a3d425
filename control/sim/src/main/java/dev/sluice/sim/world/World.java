package dev.sluice.sim.world;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.cluster.Cluster;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Configurations;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Installation;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.InstanceState;
import java.net.InetAddress;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** A story as it is played, be it drawn from a seed, scripted or given on the command line. */
public final class World {
  final Watchers watchers = new Watchers();
  private final Story story;
  private final Network network;
  private final Cluster cluster;
  private final Paths paths;
  private final FaultInjector injector;
  private final Clients clients;
  private final Provider provider;
  private final @Nullable ApiServer apiServer;

  /** The world at time 0, with all faults planned. */
  public World(Story story, Configurations files) {
    this.story = story;
    this.network = new Network(story);
    Layout layout = story.layout();
    Installation given = layout.given();
    var random = new SplittableRandom(~story.seed());
    long seed = given == null ? random.nextLong() : story.seed();
    this.cluster = new Cluster(files.machines(story), story.physics(), network, seed, watchers);
    this.paths = layout.usesVrrp() ? new Gateways(this, random.split()) : new Routers(this);
    this.clients =
        given == null
            ? new RandomClients(this, random.split())
            : new SteadyClients(this, given.targets());
    watchers.add(paths);
    watchers.add(clients);
    this.provider = new Provider(this, new SplittableRandom(story.seed() + 2));
    watchers.add(provider);
    this.apiServer = layout.has(Layout.Option.KUBERNETES) ? new ApiServer(this, files) : null;
    if (apiServer != null) {
      watchers.add(apiServer);
    }
    this.injector = new FaultInjector(this, files);
    injector.plan(random);
  }

  /** Begins or ends a fault now, for a script whose steps depend on each other. */
  public void turn(Fault fault, boolean begins) {
    injector.turn(fault, begins);
  }

  /** Adds a watcher. */
  public void watch(Watcher watcher) {
    watchers.add(watcher);
  }

  public Story story() {
    return story;
  }

  public Layout layout() {
    return story.layout();
  }

  public Cluster cluster() {
    return cluster;
  }

  public List<Machine> machines() {
    return cluster.machines();
  }

  public Network network() {
    return network;
  }

  /** Of a layout that announces. */
  public Routers routers() {
    return (Routers) paths;
  }

  public Clients clients() {
    return clients;
  }

  public Provider provider() {
    return provider;
  }

  /** Null: the layout has no Kubernetes. */
  public @Nullable ApiServer apiServer() {
    return apiServer;
  }

  public long now() {
    return cluster.now();
  }

  /** Whether a fault of this kind is the case on a machine now. */
  public boolean has(Fault.Kind kind, Machine machine) {
    return network.has(kind, machine);
  }

  /** Whether packets of a service would reach the machine's plane, and find the service there. */
  public boolean forwards(Machine machine, VirtualServer.Key service) {
    MemoryPlane plane = machine.plane();
    return plane != null
        && plane.service(service) != null
        && !has(Fault.Kind.HOOKS_REFUSED, machine);
  }

  /** Whether VRRP on a machine is MASTER for an address, frozen or not. */
  public boolean isMaster(Machine machine, InetAddress address) {
    InstanceState state = machine.vrrp(address);
    return state != null && state.kind() == VrrpState.MASTER;
  }

  Paths paths() {
    return paths;
  }

  /** Plans a task. */
  public void after(long nanos, Runnable task) {
    cluster.at(now() + nanos, task);
  }
}
