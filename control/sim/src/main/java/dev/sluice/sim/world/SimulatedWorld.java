package dev.sluice.sim.world;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.cluster.SimulatedCluster;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.PreconfiguredCluster;
import dev.sluice.sim.scenario.ScenarioConfigGenerator;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.InstanceState;
import java.net.InetAddress;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * One running simulation. From a scenario, it builds the cluster of directors and its surroundings:
 * the network, the gateways or routers, the clients, a cloud provider and, if needed, a Kubernetes
 * API server. It also schedules the scenario's faults.
 *
 * <p>The random search, scripted tests and {@code sluice simulate} all use it in the same way: they
 * create a world, register {@link SimulationWatcher}s, and advance the time of its {@link
 * #cluster}. Everything runs on the calling thread.
 */
public final class SimulatedWorld {
  final CompositeSimulationWatcher watchers = new CompositeSimulationWatcher();
  private final FaultScenario scenario;
  private final SimulatedNetwork network;
  private final SimulatedCluster cluster;
  private final ClientPathSelector paths;
  private final FaultInjector injector;
  private final SimulatedClients clients;
  private final SimulatedCloudProvider provider;
  private final @Nullable SimulatedKubernetesApi apiServer;

  /** Creates the world at time 0, and schedules all faults. */
  public SimulatedWorld(FaultScenario scenario, ScenarioConfigGenerator files) {
    this.scenario = scenario;
    this.network = new SimulatedNetwork(scenario);
    ClusterLayout layout = scenario.layout();
    PreconfiguredCluster given = layout.given();
    var random = new SplittableRandom(~scenario.seed());
    long seed = given == null ? random.nextLong() : scenario.seed();
    this.cluster =
        new SimulatedCluster(files.hosts(scenario), scenario.physics(), network, seed, watchers);
    cluster.hosts().stream()
        .filter(host -> layout.usesIpvs(host.index()))
        .forEach(SimulatedHost::useIpvs);
    this.paths =
        layout.usesVrrp()
            ? new GatewayArpCaches(this, random.split())
            : new SimulatedBgpRouters(this);
    this.clients =
        given == null
            ? new RandomClients(this, random.split())
            : new SteadyClients(this, given.targets());
    watchers.add(paths);
    watchers.add(clients);
    this.provider = new SimulatedCloudProvider(this, new SplittableRandom(scenario.seed() + 2));
    watchers.add(provider);
    this.apiServer =
        layout.has(ClusterLayout.Option.KUBERNETES)
            ? new SimulatedKubernetesApi(this, files)
            : null;
    if (apiServer != null) {
      watchers.add(apiServer);
    }
    this.injector = new FaultInjector(this, files);
    injector.plan(random);
  }

  /** Begins or ends a fault now, for a scripted test whose steps depend on each other. */
  public void setFaultActive(Fault fault, boolean begins) {
    injector.setFaultActive(fault, begins);
  }

  /** Registers a watcher for all further events. */
  public void watch(SimulationWatcher watcher) {
    watchers.add(watcher);
  }

  public FaultScenario scenario() {
    return scenario;
  }

  public ClusterLayout layout() {
    return scenario.layout();
  }

  public SimulatedCluster cluster() {
    return cluster;
  }

  public List<SimulatedHost> hosts() {
    return cluster.hosts();
  }

  public SimulatedNetwork network() {
    return network;
  }

  /** Returns the routers. It may be called only if the layout announces its VIPs. */
  public SimulatedBgpRouters routers() {
    return (SimulatedBgpRouters) paths;
  }

  public SimulatedClients clients() {
    return clients;
  }

  public SimulatedCloudProvider provider() {
    return provider;
  }

  /** Returns the simulated Kubernetes API server, or null if the layout has no Kubernetes. */
  public @Nullable SimulatedKubernetesApi apiServer() {
    return apiServer;
  }

  public long now() {
    return cluster.now();
  }

  /** Returns whether a fault of this kind is currently active on a host. */
  public boolean has(Fault.Kind kind, SimulatedHost host) {
    return network.has(kind, host);
  }

  /**
   * Returns whether packets of a service would reach the host's data plane, and find the service
   * there.
   */
  public boolean forwards(SimulatedHost host, VirtualServer.Key service) {
    MemoryPlane plane = host.plane();
    return plane != null && plane.service(service) != null && !has(Fault.Kind.HOOKS_REFUSED, host);
  }

  /** Returns whether VRRP on a host is MASTER for an address, even if the daemon is frozen. */
  public boolean isMaster(SimulatedHost host, InetAddress address) {
    InstanceState state = host.vrrp(address);
    return state != null && state.kind() == VrrpState.MASTER;
  }

  ClientPathSelector paths() {
    return paths;
  }

  /** Schedules a task to run after this delay. */
  public void after(long nanos, Runnable task) {
    cluster.at(now() + nanos, task);
  }
}
