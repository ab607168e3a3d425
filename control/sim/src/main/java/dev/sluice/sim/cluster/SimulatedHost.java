package dev.sluice.sim.cluster;

import dev.sluice.announce.RouteClass;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.DirectorView;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sync.DrainedServerUsage;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated host that runs a director, which is one sluice load balancer. It consists of a clock,
 * a {@link SimulatedHostKernel}, files, and at most one {@link SimulatedDaemon}.
 *
 * <p>Fault injectors and tests use this class to act on the host, for example to cut its power, to
 * kill or reload its daemon, or to submit an operator's command. They also read its state here. A
 * call that does not apply, such as stopping a host without a daemon, does nothing. All calls come
 * from the thread that runs the {@link SimulatedCluster}.
 */
public final class SimulatedHost {
  final SimulatedCluster cluster;
  final SplittableRandom random;
  final HostClock clock;
  final SimulatedHostKernel kernel;
  final SimulatedHostFiles files = new SimulatedHostFiles();

  /**
   * The priority adjustments of trackers, by instance. They outlive a daemon, as the tracked
   * objects do.
   */
  final Map<String, Map<String, VrrpMachineEvent.PriorityTermSet>> priorityTerms = new HashMap<>();

  /** What a daemon with a {@code kubernetes} block knows of its Kubernetes cluster. */
  DirectorInput.Kubernetes kubernetes = DirectorInput.Kubernetes.NONE;

  private final RestartDrainFile restartDrain = new RestartDrainFile(this);
  private final InstalledConfigVersion installedConfig = new InstalledConfigVersion(this);

  private final int index;
  private final HostSpec spec;
  private ConfigurationWithPlan setup;
  private boolean powered = true;
  private boolean restartPending;
  private boolean ipForwarding = true;
  private @Nullable SimulatedDaemon daemon;

  /** The addresses for which clients' packets have arrived since the daemon last looked. */
  final Set<InetAddress> arrivals = new HashSet<>();

  /** Whether each service has served a new client since the daemon last looked. */
  private final Map<VirtualServer.Key, Boolean> newClients = new LinkedHashMap<>();

  private VirtualServer.@Nullable Key flooded;

  boolean syncIsSlow;
  boolean refusesSyncedConnections;
  boolean mayHandOver = true;

  SimulatedHost(SimulatedCluster cluster, int index, HostSpec spec, SplittableRandom random) {
    this.cluster = cluster;
    this.index = index;
    this.spec = spec;
    this.random = random;
    this.setup = spec.setup();
    this.clock = new HostClock(cluster.scheduler, cluster.physics.clockSkew(), random);
    this.kernel = new SimulatedHostKernel(this, cluster.scheduler);
  }

  // --- actions and faults
  // -------------------------------------------------------------------------

  /** Records that a client's packet for this address has reached the host. */
  public void onClientPacket(InetAddress address) {
    arrivals.add(address);
  }

  /** Records that a new client of a service has reached the host, or has been served by it. */
  public void onNewClient(VirtualServer.Key service, boolean served) {
    newClients.merge(service, served, Boolean::logicalOr);
  }

  /** Sets the service that gets forged SYNs, or null for none. */
  public void flood(VirtualServer.@Nullable Key service) {
    flooded = service;
  }

  DirectorInput.Clients takeClients() {
    if (flooded != null) {
      onNewClient(flooded, false);
    }
    var clients = new DirectorInput.Clients(new LinkedHashSet<>(), new LinkedHashSet<>());
    newClients.forEach(
        (service, served) -> (served ? clients.served() : clients.unserved()).add(service));
    newClients.clear();
    return clients;
  }

  /** Powers the host on, without starting a daemon. */
  public void powerOn() {
    powered = true;
  }

  /**
   * Cuts the power. The host sends nothing more, and keeps only its configuration and its state
   * directory.
   */
  public void powerOff() {
    powered = false;
    kill();
    kernel.powerOff();
    files.powerOff();
    restartDrain.remove();
  }

  /** Starts a daemon. If a daemon is still stopping, the new one starts after it has ended. */
  public void start() {
    if (daemon != null) {
      restartPending = daemon.isSignalled();
    } else if (powered) {
      daemon = new SimulatedDaemon(this);
      daemon.start();
    }
  }

  /** Stops the daemon gracefully, like SIGTERM. */
  public void stop() {
    restartPending = false;
    if (daemon != null) {
      daemon.stop();
    }
  }

  /**
   * Makes the daemon stop without handing its VIPs over first, as with {@code --keep-plane}. The
   * plane is still removed.
   */
  public void skipHandovers() {
    mayHandOver = false;
  }

  /**
   * Kills the daemon, like SIGKILL. The data plane keeps forwarding, and the addresses stay until
   * their leases end.
   */
  public void kill() {
    restartPending = false;
    if (daemon != null) {
      daemon.end();
      daemon = null;
    }
  }

  /** Makes the daemon ask the backups to wait, like SIGRTMIN+3. {@link #kill} must follow. */
  public void announceRestart() {
    SimulatedDaemon current = daemon;
    if (current != null) {
      current.vrrp.announceRestart(() -> current.bfd.thread.run(current.bfd::stop));
    }
  }

  /**
   * Freezes the daemon, like SIGSTOP. The effect is that of {@link #kill}, except that its sockets
   * stay open.
   */
  public void freeze() {
    if (daemon != null) {
      daemon.freeze();
    }
  }

  /** Resumes a frozen daemon, like SIGCONT. */
  public void thaw() {
    if (daemon != null) {
      daemon.thaw();
    }
  }

  /**
   * Stalls only the director's thread for the given time. The daemon's other threads keep running.
   */
  public void stallDirector(long nanos) {
    if (daemon != null) {
      daemon.director.thread.stall(nanos);
    }
  }

  /** Stalls the check thread of a running daemon for this long. */
  public void stallChecks(long nanos) {
    if (daemon != null) {
      daemon.checks.stall(nanos);
    }
  }

  /** Sets whether the kernel refuses a route of each MASTER instance of a running daemon. */
  public void refuseRoute(boolean refuses) {
    if (daemon != null) {
      daemon.vrrp.refuseRoute(refuses);
    }
  }

  /** Replaces the configuration file, and makes a running daemon reload it. */
  public void reload(ConfigurationWithPlan next) {
    setup = next;
    if (daemon != null) {
      daemon.director.configure(next);
    }
  }

  /**
   * Replaces the configuration with one that differs only in its servers. The daemon learns of them
   * through discovery instead of a reload.
   */
  public void discover(ConfigurationWithPlan next) {
    setup = next;
    if (daemon != null && !daemon.isStopping()) {
      daemon.director.send(new DirectorInput.Discovered(next.plan().pools()));
    }
  }

  /** Sets the state that the daemon's watch of the Kubernetes cluster has reached. */
  public void setKubernetesState(DirectorInput.Kubernetes state) {
    boolean changed = !state.equals(kubernetes);
    kubernetes = state;
    if (changed && daemon != null) {
      daemon.director.kubernetesChanged();
    }
  }

  /** Makes an interface gain or lose its carrier. */
  public void setDeviceUp(String name, boolean up) {
    if (kernel.setDeviceUp(name, up) && daemon != null) {
      daemon.vrrp.devicesChanged();
      networkChanged();
    }
  }

  /** Sets the amount that a tracker adds to a VRRP instance's priority. */
  public void setPriorityTerm(String instance, VrrpMachineEvent.PriorityTermSet term) {
    priorityTerms.computeIfAbsent(instance, _ -> new LinkedHashMap<>()).put(term.name(), term);
    if (daemon != null) {
      daemon.vrrp.setPriorityTerm(instance, term);
    }
  }

  /**
   * Submits an operator's handover command. The callback is not called if no daemon runs, or if the
   * daemon dies first.
   */
  public void submitCommand(HandoverCommand command, Consumer<HandoverCommand.Outcome> callback) {
    if (daemon != null) {
      daemon.director.submitCommand(command, callback);
    }
  }

  /**
   * Submits a batch of runtime overrides. The callback gets the response that the CLI would get.
   */
  public void change(ServiceChanges request, Consumer<ServiceChangesAnswer> callback) {
    if (daemon != null) {
      daemon.director.change(request, callback);
    }
  }

  /**
   * Submits one runtime override. The callback gets the results on the peers, and is not called if
   * the override is refused.
   */
  public void change(ServiceChange change, boolean local, Consumer<List<PeerResult>> callback) {
    if (daemon != null) {
      daemon.director.change(change, local, callback);
    }
  }

  /**
   * Queries once whether a server is drained or up. The option {@code --wait} repeats this query.
   */
  public void await(
      ServerWait.Until until,
      DrainedServerUsage.ServerId server,
      Consumer<ServerWaitAnswer> callback) {
    if (daemon != null) {
      daemon.director.await(until, server, callback);
    }
  }

  /**
   * Replaces the host with a new one that has the same configuration, an empty disk and no power
   * yet.
   */
  public void replace() {
    powerOff();
    files.erase();
  }

  /** Sets whether the kernel refuses to attach the data plane to any interface. */
  public void refuseHooks(boolean refuses) {
    kernel.refuseHooks(refuses);
  }

  /** Sets whether the kernel refuses new service tables. */
  public void refuseTables(boolean refuses) {
    kernel.refuseTables(refuses);
  }

  /** Sets whether the kernel refuses to load a data plane. */
  public void refusePlane(boolean refuses) {
    kernel.refusesPlane = refuses;
  }

  /** Switches IP forwarding on or off. */
  public void ipForwarding(boolean on) {
    ipForwarding = on;
  }

  /** Returns whether IP forwarding is on. */
  public boolean ipForwarding() {
    return ipForwarding;
  }

  public RestartDrainFile restartDrain() {
    return restartDrain;
  }

  public InstalledConfigVersion installedConfig() {
    return installedConfig;
  }

  /** Sets whether the disk is full, so that state files cannot be written. */
  public void diskFull(boolean full) {
    files.full(full, daemon != null);
  }

  /** Makes the daemons of this host forward with the kernel's IPVS. */
  public void useIpvs() {
    kernel.usesIpvs = true;
  }

  /** Sets whether it takes seconds to insert each page of connections that the peers send. */
  public void slowSync(boolean slow) {
    syncIsSlow = slow;
    cluster.measuresLag = true;
  }

  /** Sets whether the connection table has no capacity for the peers' connections. */
  public void refuseSyncedConnections(boolean refuses) {
    refusesSyncedConnections = refuses;
  }

  /** Sets the wall clock forward or back. */
  public void stepWallClock(long millis) {
    clock.step(millis);
  }

  /**
   * Makes the director recompute its derived state, and returns the effects that differ from the
   * last ones.
   */
  public List<DirectorEffect> recompute() {
    return daemon == null ? List.of() : daemon.director.recompute();
  }

  // --- state
  // --------------------------------------------------------------------------------------

  public String name() {
    return spec.name();
  }

  /** Returns the host's index in {@link SimulatedCluster#hosts}. */
  public int index() {
    return index;
  }

  public HostSpec spec() {
    return spec;
  }

  /** Returns the configuration in the host's file. */
  public ConfigurationWithPlan setup() {
    return setup;
  }

  public boolean powered() {
    return powered;
  }

  /** Returns whether the host has a daemon, even a frozen or stopping one. */
  public boolean runs() {
    return daemon != null;
  }

  public boolean frozen() {
    return daemon != null && daemon.isFrozen();
  }

  /** Returns whether the daemon is shutting down. */
  public boolean stopping() {
    return daemon != null && daemon.isStopping();
  }

  /** Returns whether the host has power and an interface that is up. */
  public boolean linked() {
    return powered && kernel.hasLink();
  }

  /** Returns whether this VIP of a VRRP instance is in the host's kernel. */
  public boolean holds(InetAddress address) {
    return kernel.holds(address);
  }

  /** Returns whether a real server on this host accepts packets for a VIP. */
  public boolean accepts(InetAddress address) {
    return holds(address) || kernel.loopback.contains(address);
  }

  /** Returns the addresses that a routing daemon would export, with their route classes. */
  public Map<InetAddress, RouteClass> announced() {
    return kernel.announced();
  }

  /** Returns the data plane in the kernel, or null if there is none. */
  public @Nullable MemoryPlane plane() {
    return kernel.plane();
  }

  /** Returns the read-only view of the director, or null if no daemon runs. */
  public @Nullable DirectorView view() {
    return daemon == null ? null : daemon.director.view();
  }

  /** Returns the state of the VRRP instance with this name, or null if no such instance runs. */
  public @Nullable InstanceState vrrp(String instance) {
    return daemon == null ? null : daemon.vrrp.state(instance);
  }

  /**
   * Returns the state of the running VRRP instance that has this address, or null if there is none.
   */
  public @Nullable InstanceState vrrp(InetAddress address) {
    return daemon == null ? null : daemon.vrrp.state(address);
  }

  /** Returns the VIPs of a running VRRP instance. */
  public List<InetAddress> addresses(String instance) {
    return daemon == null ? List.of() : daemon.vrrp.addresses(instance);
  }

  /** Returns the current state of the peers of connection sync. */
  public List<SyncSnapshot.Peer> peers() {
    return daemon == null ? List.of() : daemon.sync.snapshot().peers();
  }

  @Override
  public String toString() {
    return name();
  }

  // --- for the classes of this package
  // ------------------------------------------------------------

  @Nullable SimulatedDaemon daemon() {
    return daemon;
  }

  /**
   * Returns the port through which packets to a neighbor leave. It is the port of a VRRP instance
   * on the device, if there is such an instance.
   */
  HostSpec.Port portTowards(InetAddress neighbour, @Nullable String device) {
    boolean ipv6 = neighbour instanceof Inet6Address;
    for (VrrpInstance instance : setup.configuration().vrrpInstances()) {
      if (instance.transport().ipv6() == ipv6
          && (device == null || device.equals(instance.interfaceName()))) {
        return spec.ports().apply(instance);
      }
    }
    return new HostSpec.Port(
        "", spec.addresses().isEmpty() ? neighbour : spec.addresses().getFirst());
  }

  void stopped() {
    boolean again = restartPending;
    kill();
    if (again) {
      start();
    }
  }

  void networkChanged() {
    if (daemon != null) {
      daemon.director.networkChanged();
    }
  }

  void connectionsChanged() {
    if (daemon != null) {
      daemon.sync.scanSoon();
    }
  }
}
