package dev.sluice.sim.world;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.cluster.Cluster;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.cluster.MachineSpec;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Configurations;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.InstanceState;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** A story as it is played. */
public final class World {
  final Watchers watchers = new Watchers();
  private final Story story;
  private final Network network;
  private final Cluster cluster;
  private final Paths paths;
  private final Clients clients;
  private final Provider provider;
  private final @Nullable ApiServer apiServer;

  /** The world at time 0, with all faults planned. */
  public World(Story story, Configurations files) {
    this.story = story;
    this.network = new Network(story);
    Layout layout = story.layout();
    List<MachineSpec> specs = new ArrayList<>();
    for (int i = 0; i < layout.directors(); i++) {
      var port = new MachineSpec.Port("lan", layout.address(i));
      specs.add(
          new MachineSpec(
              Layout.name(i),
              files.of(story, i, -1),
              List.of(port.source()),
              List.of(Configurations.DEVICE, Configurations.TRACKED),
              _ -> port));
    }
    var random = new SplittableRandom(~story.seed());
    this.cluster = new Cluster(specs, story.physics(), network, random.nextLong(), watchers);
    this.paths = layout.usesVrrp() ? new Gateways(this, random.split()) : new Routers(this);
    this.clients = new Clients(this, random.split());
    watchers.add(paths);
    watchers.add(clients);
    this.provider = new Provider(this, new SplittableRandom(story.seed() + 2));
    watchers.add(provider);
    this.apiServer = layout.has(Layout.Option.KUBERNETES) ? new ApiServer(this, files) : null;
    if (apiServer != null) {
      watchers.add(apiServer);
    }
    new FaultInjector(this, files).plan(random);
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
    return story.any(now(), now(), fault -> fault.is(kind, machine.index()));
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

  void after(long nanos, Runnable task) {
    cluster.at(now() + nanos, task);
  }
}
