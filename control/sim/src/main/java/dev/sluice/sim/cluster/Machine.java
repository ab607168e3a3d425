package dev.sluice.sim.cluster;

import dev.sluice.announce.RouteClass;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.DirectorView;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Order;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sync.ServerUse;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.MachineEvent;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A director's machine, and all that can be done to it. Calls that do not apply do nothing. */
public final class Machine {
  final Cluster cluster;
  final SplittableRandom random;
  final MachineClock clock;
  final Kernel kernel;
  final RuntimeFiles files = new RuntimeFiles();

  /** By instance. They outlive a daemon, as the things do that trackers watch. */
  final Map<String, Map<String, MachineEvent.TermSet>> terms = new HashMap<>();

  /** What a daemon with the block {@code kubernetes} knows of its cluster. */
  Input.Kubernetes kubernetes = Input.Kubernetes.NONE;

  private final RestartDrainFile restartDrain = new RestartDrainFile(this);
  private final InstalledText text = new InstalledText(this);

  private final int index;
  private final MachineSpec spec;
  private Setup setup;
  private boolean powered = true;
  private boolean restarts;
  private boolean routes = true;
  private @Nullable Daemon daemon;

  boolean syncIsSlow;
  boolean refusesCopies;
  boolean mayHandOver = true;

  Machine(Cluster cluster, int index, MachineSpec spec, SplittableRandom random) {
    this.cluster = cluster;
    this.index = index;
    this.spec = spec;
    this.random = random;
    this.setup = spec.setup();
    this.clock = new MachineClock(cluster.scheduler, cluster.physics.clockSkew(), random);
    this.kernel = new Kernel(this, cluster.scheduler);
  }

  // --- what is done to it
  // -------------------------------------------------------------------------

  /** It has power, and no daemon yet. */
  public void powerOn() {
    powered = true;
  }

  /**
   * A power cut: nothing is sent any more, and nothing is kept but configuration and state
   * directory.
   */
  public void powerOff() {
    powered = false;
    kill();
    kernel.powerOff();
    files.powerOff();
    restartDrain.remove();
  }

  /** Starts a daemon; after one that is stopping has ended. */
  public void start() {
    if (daemon != null) {
      restarts = daemon.isSignalled();
    } else if (powered) {
      daemon = new Daemon(this);
      daemon.start();
    }
  }

  /** SIGTERM. */
  public void stop() {
    restarts = false;
    if (daemon != null) {
      daemon.stop();
    }
  }

  /** Its stops are no handovers, as with {@code --keep-plane}; but the plane goes. */
  public void skipHandovers() {
    mayHandOver = false;
  }

  /** SIGKILL: the plane goes on forwarding, and the addresses stay until their leases end. */
  public void kill() {
    restarts = false;
    if (daemon != null) {
      daemon.end();
      daemon = null;
    }
  }

  /** SIGSTOP: as {@link #kill}, but sockets stay open. */
  public void freeze() {
    if (daemon != null) {
      daemon.freeze();
    }
  }

  /** SIGCONT. */
  public void thaw() {
    if (daemon != null) {
      daemon.thaw();
    }
  }

  /** The director's thread alone stands still for a while. */
  public void holdDirector(long nanos) {
    if (daemon != null) {
      daemon.director.thread.hold(nanos);
    }
  }

  /** Replaces the configuration file, and has a running daemon read it. */
  public void reload(Setup next) {
    setup = next;
    if (daemon != null) {
      daemon.director.configure(next);
    }
  }

  /** The same for one that differs only in its servers, which discovery reports. */
  public void discover(Setup next) {
    setup = next;
    if (daemon != null && !daemon.isStopping()) {
      daemon.director.send(new Input.Discovered(next.plan().pools()));
    }
  }

  /** The watch of a Kubernetes cluster has come to this state. */
  public void follow(Input.Kubernetes state) {
    boolean news = !state.equals(kubernetes);
    kubernetes = state;
    if (news && daemon != null) {
      daemon.director.clusterChanged();
    }
  }

  /** An interface gets or loses its carrier. */
  public void device(String name, boolean up) {
    if (kernel.device(name, up) && daemon != null) {
      daemon.vrrp.devicesChanged();
      networkChanged();
    }
  }

  /** A tracker adds to an instance's priority. */
  public void term(String instance, MachineEvent.TermSet term) {
    terms.computeIfAbsent(instance, _ -> new LinkedHashMap<>()).put(term.name(), term);
    if (daemon != null) {
      daemon.vrrp.term(instance, term);
    }
  }

  /** An operator's order. Nobody answers if no daemon runs, or it dies. */
  public void order(Order order, Consumer<Order.Outcome> answer) {
    if (daemon != null) {
      daemon.director.order(
          order,
          outcome -> {
            restartDrain.onAnswer(order, outcome);
            answer.accept(outcome);
          });
    }
  }

  /** An order to change services, with the answer that its command gets. */
  public void change(ServiceChanges request, Consumer<ServiceChangesAnswer> answer) {
    if (daemon != null) {
      daemon.director.change(request, answer);
    }
  }

  /** A runtime override, answered with the peers' results; not at all if it is refused. */
  public void change(ServiceChange change, boolean local, Consumer<List<PeerResult>> answer) {
    if (daemon != null) {
      daemon.director.change(change, local, answer);
    }
  }

  /** Asks once how far a server is, as {@code --wait} does again and again. */
  public void await(
      ServerWait.Until until, ServerUse.ServerId server, Consumer<ServerWaitAnswer> answer) {
    if (daemon != null) {
      daemon.director.await(until, server, answer);
    }
  }

  /** Replaces the machine by one with the same configuration, and no power yet. */
  public void replace() {
    powerOff();
    files.erase();
  }

  /** Whether the kernel attaches the plane to no interface. */
  public void refuseHooks(boolean refuses) {
    kernel.refuseHooks(refuses);
  }

  /** Whether the kernel refuses new tables. */
  public void refuseTables(boolean refuses) {
    kernel.refuseTables(refuses);
  }

  /** Whether the kernel refuses to load a plane. */
  public void refusePlane(boolean refuses) {
    kernel.refusesPlane = refuses;
  }

  /** Switches IP forwarding on or off. */
  public void routes(boolean on) {
    routes = on;
  }

  /** Whether IP forwarding is on. */
  public boolean routes() {
    return routes;
  }

  public RestartDrainFile restartDrain() {
    return restartDrain;
  }

  public InstalledText text() {
    return text;
  }

  /** Whether state files cannot be written. */
  public void diskFull(boolean full) {
    files.full(full, daemon != null);
  }

  /** Each page of its peers' connections takes seconds to enter. */
  public void slowSync(boolean slow) {
    syncIsSlow = slow;
    cluster.measuresLag = true;
  }

  /** Its table has no room for its peers' connections. */
  public void refuseCopies(boolean refuses) {
    refusesCopies = refuses;
  }

  /** Sets the wall clock forward or back. */
  public void stepWallClock(long millis) {
    clock.step(millis);
  }

  /** Has the director derive its state anew; returns the effects that differ from the last ones. */
  public List<Effect> recompute() {
    return daemon == null ? List.of() : daemon.director.recompute();
  }

  // --- how it stands
  // ------------------------------------------------------------------------------

  public String name() {
    return spec.name();
  }

  /** Its place in {@link Cluster#machines}. */
  public int index() {
    return index;
  }

  public MachineSpec spec() {
    return spec;
  }

  /** Its configuration file. */
  public Setup setup() {
    return setup;
  }

  public boolean powered() {
    return powered;
  }

  /** Whether it has a daemon, be it frozen or stopping. */
  public boolean runs() {
    return daemon != null;
  }

  public boolean frozen() {
    return daemon != null && daemon.isFrozen();
  }

  /** Whether its daemon is on its way out. */
  public boolean stopping() {
    return daemon != null && daemon.isStopping();
  }

  /** Whether it has power, and an interface that is up. */
  public boolean linked() {
    return powered && kernel.hasLink();
  }

  /** Whether the kernel has this address of a VRRP instance. */
  public boolean holds(InetAddress address) {
    return kernel.holds(address);
  }

  /** The addresses that a routing daemon would export. */
  public Map<InetAddress, RouteClass> announced() {
    return kernel.announced();
  }

  /** The plane in the kernel; null: there is none. */
  public @Nullable MemoryPlane plane() {
    return kernel.plane();
  }

  /** Null: no daemon runs. */
  public @Nullable DirectorView view() {
    return daemon == null ? null : daemon.director.view();
  }

  /** Null: no such instance runs. */
  public @Nullable InstanceState vrrp(String instance) {
    return daemon == null ? null : daemon.vrrp.state(instance);
  }

  /** The state of the running instance that has this address; null: there is none. */
  public @Nullable InstanceState vrrp(InetAddress address) {
    return daemon == null ? null : daemon.vrrp.state(address);
  }

  /** The addresses of a running instance. */
  public List<InetAddress> addresses(String instance) {
    return daemon == null ? List.of() : daemon.vrrp.addresses(instance);
  }

  /** The peers of connection sync, as its driver has them now. */
  public List<SyncSnapshot.Peer> peers() {
    return daemon == null ? List.of() : daemon.sync.snapshot().peers();
  }

  @Override
  public String toString() {
    return name();
  }

  // --- for its parts
  // ------------------------------------------------------------------------------

  @Nullable Daemon daemon() {
    return daemon;
  }

  /** By which packets to a neighbour leave: that of an instance on the device, if there is one. */
  MachineSpec.Port portTowards(InetAddress neighbour, @Nullable String device) {
    boolean ipv6 = neighbour instanceof Inet6Address;
    for (VrrpInstance instance : setup.configuration().vrrpInstances()) {
      if (instance.transport().ipv6() == ipv6
          && (device == null || device.equals(instance.interfaceName()))) {
        return spec.ports().apply(instance);
      }
    }
    return new MachineSpec.Port(
        "", spec.addresses().isEmpty() ? neighbour : spec.addresses().getFirst());
  }

  void stopped() {
    boolean again = restarts;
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
