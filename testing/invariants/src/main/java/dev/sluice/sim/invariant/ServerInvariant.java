package dev.sluice.sim.invariant;

import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.Action;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/** Compares the servers that get new clients with the operators' commands. */
final class ServerInvariant extends Witness implements Watcher {
  private final Handicaps handicaps;
  private final Abilities abilities;
  private final ServerOrders orders;
  private final Findings findings;
  private final Map<Machine, Long> leftMasterAt = new HashMap<>();

  ServerInvariant(
      World world,
      Handicaps handicaps,
      Abilities abilities,
      ServerOrders orders,
      Findings findings) {
    super(world);
    this.abilities = abilities;
    this.handicaps = handicaps;
    this.orders = orders;
    this.findings = findings;
  }

  @Override
  public void forwarded(Connection connection, Machine by) {
    if (connection.openedAt() == world.now()) {
      InetAddress server = Objects.requireNonNull(connection.server()).address();
      ServerOrders.Standing standing = standing(by, connection.service(), server, windows.margin);
      // Persistent clients stay with a server of weight 0.
      require(
          standing.mayBeIn() || standing.mayBe(Operation.SET),
          by,
          server,
          "sends a new client to %s, which an order takes out");
    }
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    if (action instanceof Action.StateChanged change && change.from() == VrrpState.MASTER) {
      leftMasterAt.put(machine, world.now());
    }
  }

  /** Judges the tables of all directors: a backup's is one fault away from clients. */
  void audit() {
    for (Machine machine : world.machines()) {
      MemoryPlane plane = machine.plane();
      if (plane != null && !machine.stopping()) {
        plane.table().services().stream()
            .filter(service -> layout.virtualAddresses().contains(service.key().address()))
            .forEach(service -> audit(machine, service));
      }
    }
  }

  private void audit(Machine machine, ServiceTable.Service service) {
    int director = machine.index();
    long now = world.now();
    findings.apply(Invariant.SERVERS);
    List<InetAddress> used =
        service.reals().stream()
            .filter(real -> real.weight() > 0)
            .map(real -> real.key().address())
            .toList();
    for (InetAddress server : used) {
      require(
          standing(machine, service.key(), server, windows.margin).mayBeIn(),
          machine,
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
      auditFile(machine, service, used);
    }
    if (!abilities.forwards(machine, service.key(), now - windows.rise)
        || layout.has(Option.HA_SUSPEND)) {
      return;
    }
    List<InetAddress> due =
        IntStream.range(0, layout.servers().size())
            .filter(i ->
                layout.kind() != Layout.Kind.SITES || Layout.site(i).equals(Layout.site(director)))
            .filter(i -> abilities.reaches(machine, i, now, false) && !handicaps.mayBeMisled(i))
            .mapToObj(layout.servers()::get)
            .filter(server -> !awaitsCheckOnPeer(machine, service.key(), server))
            .filter(
                server -> standing(machine, service.key(), server, windows.rise).out().isEmpty())
            .toList();
    if (due.size() > 1 || !layout.has(Option.QUORUM_OF_TWO)) {
      due.forEach(server ->
          require(used.contains(server), machine, server, "does not use %s, which is healthy"));
    }
  }

  /**
   * An order, a removal or a failure may have ended later on the master whose verdict a returning
   * director takes. A master that has lost to another one counts as returning.
   */
  private boolean awaitsCheckOnPeer(
      Machine machine, VirtualServer.Key service, InetAddress server) {
    boolean displaced =
        layout.has(Option.CONNECTION_SYNC)
            && leftMasterAt.getOrDefault(machine, Long.MIN_VALUE) > world.now() - windows.rise;
    return world.machines().stream()
        .filter(peer -> peer != machine)
        .filter(peer -> displaced || handicaps.followsVerdicts(machine.index(), peer.index()))
        .anyMatch(peer -> {
          ServerOrders.Standing there = standing(peer, service, server, 2 * windows.rise);
          int index = layout.servers().indexOf(server);
          return (there.mayBeIn() && !there.out().isEmpty())
              || story.any(
                  handicaps.tableSince(peer.index(), 2 * windows.rise),
                  world.now(),
                  fault ->
                      fault.failsChecks(index, -1)
                          || (fault.is(Kind.SERVER_REMOVED, peer.index())
                              && fault.detail() == index));
        });
  }

  private void auditFile(Machine machine, ServiceTable.Service service, List<InetAddress> used) {
    long now = world.now();
    VirtualServer written = machine.setup().plan().pools().get(service.key());
    if (written == null
        || story.lastChange(now, _ -> true) > now - windows.margin
        || story.any(0, now, fault -> fault.kind() == Kind.REMOVE_REAL)) {
      return;
    }
    for (InetAddress server : used) {
      require(
          !layout.servers().contains(server)
              || written.realServers().stream().anyMatch(real -> real.address().equals(server)),
          machine,
          server,
          "uses %s, which its file lacks");
    }
  }

  private ServerOrders.Standing standing(
      Machine machine, VirtualServer.Key service, InetAddress server, long nanos) {
    return orders.of(
        machine.index(),
        service,
        server,
        handicaps.tableSince(machine.index(), nanos),
        world.now());
  }

  private static void require(boolean holds, Machine machine, InetAddress server, String deed) {
    if (!holds) {
      throw new Violation(
          Invariant.SERVERS, machine + " " + deed.replace("%s", Addresses.text(server)));
    }
  }
}
