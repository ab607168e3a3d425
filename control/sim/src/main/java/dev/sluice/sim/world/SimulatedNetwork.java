package dev.sluice.sim.world;

import dev.sluice.sim.cluster.NetworkReachability;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.FaultScenario;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The connectivity of the simulated network. It keeps the list of active faults, and derives from
 * them whether a director can currently reach another director, a real server, or a client's
 * gateway. {@link FaultInjector} updates the list when a fault begins or ends.
 */
public final class SimulatedNetwork implements NetworkReachability {
  /** The number of gateways behind which the clients are. */
  public static final int GATEWAYS = 2;

  /**
   * The pseudo gateway index that stands for the servers, which reach both sides of a network
   * split.
   */
  public static final int SERVERS = GATEWAYS;

  private final FaultScenario scenario;
  private final List<Fault> active = new ArrayList<>();

  /**
   * Caches which director reaches which server under the active faults. The faults can be numerous,
   * because a fault of a whole site consists of one fault per server.
   */
  private final Map<ServerPath, Boolean> reached = new HashMap<>();

  private record ServerPath(SimulatedHost from, InetAddress server) {}

  SimulatedNetwork(FaultScenario scenario) {
    this.scenario = scenario;
  }

  void setFaultActive(Fault fault, boolean begins) {
    boolean _ = begins ? active.add(fault) : active.remove(fault);
    reached.clear();
  }

  /** Returns the active faults, in the order in which they began. */
  List<Fault> active() {
    return active;
  }

  boolean has(Fault.Kind kind, SimulatedHost host) {
    for (Fault fault : active) {
      if (fault.is(kind, host.index())) {
        return true;
      }
    }
    return false;
  }

  @Override
  public boolean deliversSync(SimulatedHost from, SimulatedHost to) {
    for (Fault fault : active) {
      if (fault.dropsSync(from.index(), to.index()) && !shareUplink(fault, from, to)) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the fault blocks an uplink behind which both directors are. */
  private boolean shareUplink(Fault fault, SimulatedHost one, SimulatedHost other) {
    return fault.kind() == Fault.Kind.ISOLATION
        && fault.detail() == Fault.SHARED_UPLINK
        && Stream.of(one, other)
            .allMatch(host ->
                active.stream()
                    .anyMatch(f ->
                        f.is(Fault.Kind.ISOLATION, host.index())
                            && f.detail() == Fault.SHARED_UPLINK));
  }

  @Override
  public boolean deliversSyncRecords() {
    return !scenario.layout().has(ClusterLayout.Option.NO_RECORDS);
  }

  @Override
  public boolean deliversAdverts(SimulatedHost from, SimulatedHost to, String link) {
    for (Fault fault : active) {
      if (fault.dropsAdverts(from.index(), to.index()) && !shareUplink(fault, from, to)) {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean filtersProtocol(SimulatedHost from, SimulatedHost to) {
    for (Fault fault : active) {
      if (fault.filtersProtocol(from.index(), to.index())) {
        return true;
      }
    }
    return false;
  }

  @Override
  public boolean reachesServer(SimulatedHost from, InetAddress server) {
    return active.isEmpty()
        || reached.computeIfAbsent(
            new ServerPath(from, server),
            _ -> reaches(from, scenario.layout().servers().indexOf(server)));
  }

  @Override
  public boolean refuses(SimulatedHost from, InetAddress address) {
    int server = scenario.layout().servers().indexOf(address);
    return !reachesServer(from, address)
        && active.stream().filter(fault -> blocks(fault, from, server)).allMatch(Fault::refuses);
  }

  private boolean blocks(Fault fault, SimulatedHost from, int server) {
    if (fault.makesUnreachable(server, from.index())) {
      return true;
    }
    if (!scenario.layout().has(ClusterLayout.Option.SERVERS_ON_DIRECTORS)) {
      return cutsOff(fault, from);
    }
    boolean hostIsGone =
        fault.director() == server
            && (fault.kind() == Fault.Kind.POWER_CUT || fault.kind().cutsOff());
    return server != from.index() && (cutsOff(fault, from) || hostIsGone);
  }

  private boolean reaches(SimulatedHost from, int server) {
    for (Fault fault : active) {
      if (blocks(fault, from, server)) {
        return false;
      }
    }
    return true;
  }

  @Override
  public long responseNanos(InetAddress server) {
    return scenario.responseNanos();
  }

  @Override
  public boolean reachesGateway(SimulatedHost from) {
    return reachesGateway(SERVERS, from);
  }

  @Override
  public boolean passesForeignSources(SimulatedHost from) {
    return !has(Fault.Kind.SOURCE_FILTER, from);
  }

  /** Returns whether a gateway and a host can reach each other. */
  public boolean reachesGateway(int gateway, SimulatedHost host) {
    for (Fault fault : active) {
      boolean firstSide = host.index() <= fault.director();
      if (cutsOff(fault, host)
          || fault.is(Fault.Kind.UPLINK, host.index())
          || (fault.kind() == Fault.Kind.SPLIT
              && gateway != SERVERS
              && firstSide != (gateway == 0))) {
        return false;
      }
    }
    return host.linked();
  }

  /**
   * Returns whether a gateway can reach a VIP on a host. That also requires the interface of the
   * VIP's instance to be up.
   */
  boolean reachesGateway(int gateway, SimulatedHost host, InetAddress address) {
    for (Fault fault : active) {
      if (fault.is(Fault.Kind.TRACKED_LINK, host.index()) && isOn(host, fault.subject(), address)) {
        return false;
      }
    }
    return reachesGateway(gateway, host);
  }

  private static boolean isOn(SimulatedHost host, String device, InetAddress address) {
    return host.setup().configuration().vrrpInstances().stream()
        .filter(instance -> device.equals(instance.interfaceName()))
        .flatMap(instance ->
            Stream.concat(
                instance.held().addresses().stream(), instance.held().excludedAddresses().stream()))
        .anyMatch(held -> held.address().equals(address));
  }

  /** Returns whether a host has power and a link to the routers. */
  boolean hasUplink(SimulatedHost host) {
    return !has(Fault.Kind.POWER_CUT, host)
        && !has(Fault.Kind.UPLINK, host)
        && active.stream().noneMatch(fault -> cutsOff(fault, host));
  }

  private static boolean cutsOff(Fault fault, SimulatedHost host) {
    return fault.kind().cutsOff() && fault.director() == host.index();
  }

  @Override
  public boolean isHealthy(InetAddress server) {
    for (Fault fault : active) {
      if (fault.kind() == Fault.Kind.SERVER_SHUTS_DOWN
          && scenario.layout().servers().get(fault.detail()).equals(server)) {
        return false;
      }
    }
    return true;
  }
}
