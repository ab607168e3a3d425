package dev.sluice.sim.invariant;

import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Checks {@link Invariant#SERVERS}: a real server gets new clients if it is healthy and neither a
 * command nor the configuration file takes it out, and gets none otherwise.
 *
 * <p>The class checks each new connection, and audits all service tables between the steps of a
 * run. {@link ServerCommandLog} says which commands can have reached a director. {@link
 * InvariantChecker} creates one instance per run, which is used only on the simulation's thread.
 */
final class ServerInvariant extends AbstractChecker implements SimulationWatcher {
  private final HandicapOracle handicaps;
  private final CapabilityOracle abilities;
  private final ServerCommandLog serverCommands;
  private final RunCoverage coverage;
  private final Map<SimulatedHost, Long> leftMasterAt = new HashMap<>();

  ServerInvariant(
      SimulatedWorld world,
      HandicapOracle handicaps,
      CapabilityOracle abilities,
      ServerCommandLog serverCommands,
      RunCoverage coverage) {
    super(world);
    this.abilities = abilities;
    this.handicaps = handicaps;
    this.serverCommands = serverCommands;
    this.coverage = coverage;
  }

  @Override
  public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
    if (connection.openedAt() == world.now()) {
      InetAddress server = Objects.requireNonNull(connection.server()).address();
      ServerCommandLog.PossibleState state =
          possibleState(by, connection.service(), server, windows.margin);
      // Persistent clients stay with a server of weight 0.
      require(
          state.mayBeIn() || state.mayBe(Operation.SET),
          by,
          server,
          "sends a new client to %s, which an order takes out");
    }
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    if (action instanceof VrrpAction.StateChanged change && change.from() == VrrpState.MASTER) {
      leftMasterAt.put(host, world.now());
    }
  }

  /**
   * Audits the service tables of all directors. A backup's table matters too, because a single
   * fault would send it the clients.
   */
  void audit() {
    for (SimulatedHost host : world.hosts()) {
      MemoryPlane plane = host.plane();
      if (plane != null && !host.stopping()) {
        plane.table().services().stream()
            .filter(service -> layout.virtualAddresses().contains(service.key().address()))
            .forEach(service -> audit(host, service));
      }
    }
  }

  private void audit(SimulatedHost host, ServiceTable.Service service) {
    int director = host.index();
    long now = world.now();
    coverage.recordApplied(Invariant.SERVERS);
    List<InetAddress> used =
        service.reals().stream()
            .filter(real -> real.weight() > 0)
            .map(real -> real.key().address())
            .toList();
    for (InetAddress server : used) {
      require(
          possibleState(host, service.key(), server, windows.margin).mayBeIn(),
          host,
          server,
          "uses %s, which an order takes out");
    }
    // A daemon that stops reads no file.
    if (handicaps
        .of(
            director,
            now - windows.margin,
            fault -> handicaps.stalls(fault) || fault.kind() == Kind.STOP)
        .isEmpty()) {
      auditFile(host, service, used);
    }
    if (!abilities.forwards(host, service.key(), now - windows.rise)
        || layout.has(Option.HA_SUSPEND)) {
      return;
    }
    List<InetAddress> due =
        IntStream.range(0, layout.servers().size())
            .filter(i ->
                layout.kind() != ClusterLayout.Kind.SITES
                    || ClusterLayout.site(i).equals(ClusterLayout.site(director)))
            .filter(i -> abilities.reaches(host, i, now, false) && !handicaps.mayBeMisled(i))
            .mapToObj(layout.servers()::get)
            .filter(server -> !awaitsCheckOnPeer(host, service.key(), server))
            .filter(
                server -> possibleState(host, service.key(), server, windows.rise).out().isEmpty())
            .toList();
    if (due.size() > 1 || !layout.has(Option.QUORUM_OF_TWO)) {
      due.forEach(server ->
          require(used.contains(server), host, server, "does not use %s, which is healthy"));
    }
  }

  /**
   * Returns whether a returning director may still use a peer's result for a server. A command, a
   * removal or a failure may have ended later on that peer. A master that has lost to another
   * master counts as returning.
   */
  private boolean awaitsCheckOnPeer(
      SimulatedHost host, VirtualServer.Key service, InetAddress server) {
    boolean displaced =
        layout.has(Option.CONNECTION_SYNC)
            && leftMasterAt.getOrDefault(host, Long.MIN_VALUE) > world.now() - windows.rise;
    return world.hosts().stream()
        .filter(peer -> peer != host)
        .filter(peer -> displaced || handicaps.mayUsePeerCheckResults(host.index(), peer.index()))
        .anyMatch(peer -> {
          ServerCommandLog.PossibleState there =
              possibleState(peer, service, server, 2 * windows.rise);
          int index = layout.servers().indexOf(server);
          return (there.mayBeIn() && !there.out().isEmpty())
              || scenario.any(
                  handicaps.tableSince(peer.index(), 2 * windows.rise),
                  world.now(),
                  fault ->
                      fault.failsChecks(index, -1)
                          || (fault.is(Kind.SERVER_REMOVED, peer.index())
                              && fault.detail() == index));
        });
  }

  private void auditFile(SimulatedHost host, ServiceTable.Service service, List<InetAddress> used) {
    long now = world.now();
    VirtualServer written = host.setup().plan().pools().get(service.key());
    if (written == null
        || scenario.lastChange(now, _ -> true) > now - windows.margin
        || scenario.any(0, now, fault -> fault.kind() == Kind.REMOVE_REAL)) {
      return;
    }
    for (InetAddress server : used) {
      require(
          !layout.servers().contains(server)
              || written.realServers().stream().anyMatch(real -> real.address().equals(server)),
          host,
          server,
          "uses %s, which its file lacks");
    }
  }

  private ServerCommandLog.PossibleState possibleState(
      SimulatedHost host, VirtualServer.Key service, InetAddress server, long nanos) {
    return serverCommands.of(
        host.index(), service, server, handicaps.tableSince(host.index(), nanos), world.now());
  }

  private static void require(
      boolean holds, SimulatedHost host, InetAddress server, String description) {
    if (!holds) {
      throw new Violation(
          Invariant.SERVERS, host + " " + description.replace("%s", Addresses.text(server)));
    }
  }
}
