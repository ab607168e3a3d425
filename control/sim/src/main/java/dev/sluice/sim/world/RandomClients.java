package dev.sluice.sim.world;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.TcpSegmentKind;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The simulated clients of generated scenarios. They keep opening busy and idle connections at
 * random times, and open extra ones around each fault and each move of an address, where races are
 * most likely.
 *
 * <p>A lost packet is retransmitted with exponential backoff, as in TCP. A UDP client repeats its
 * datagram in the same way as a new TCP client repeats its SYN.
 */
final class RandomClients extends SimulatedClients {
  private static final int MAX_OPEN = 24;
  private static final long BUSY_INTERVAL_NANOS = 400 * SimulationTime.MILLI;
  private static final long INITIAL_BACKOFF_NANOS = 200 * SimulationTime.MILLI;

  /** A client gives up when its retransmission backoff would exceed this time. */
  private static final long MAX_BACKOFF_NANOS = 13 * SimulationTime.SECOND;

  /** A SYN is repeated after 1, 3 and 7 seconds. */
  private static final int MAX_REPEATED_SYNS = 3;

  /**
   * The number of extra connections after a server dies, so that some handshakes are redispatched.
   */
  private static final int REDISPATCH_BURST = 12;

  /** How many times more often the clients come, and how many times shorter they stay. */
  private final int pace;

  private final SplittableRandom random;
  private final List<VirtualServer.Key> services;

  RandomClients(SimulatedWorld world, SplittableRandom random) {
    super(world);
    this.random = random;
    pace = world.layout().has(ClusterLayout.Option.CLUSTER) ? 10 : 1;
    this.services =
        world.layout().virtualAddresses().stream().map(world.layout()::serviceAt).toList();
    world.cluster().at(2 * SimulationTime.SECOND, this::arrive);
    for (Fault fault : world.scenario().faults()) {
      // Connect just before the fault, so that no scan of connection sync finds the connection
      // before its director fails.
      if ((fault.kind().restarts() || fault.kind().cutsOff())
          && fault.from() > 2 * SimulationTime.SECOND) {
        world
            .cluster()
            .at(fault.from() - 1 - random.nextLong(100 * SimulationTime.MILLI), this::connect);
      }
    }
  }

  private void arrive() {
    connect();
    world.after(random.nextLong(1_400 * SimulationTime.MILLI / pace), this::arrive);
  }

  /**
   * Opens an extra connection within the next 150 ms, because races are most likely around a
   * change.
   */
  private void connectSoon() {
    world.after(
        random.nextLong(random.nextBoolean() ? SimulationTime.MILLI : 150 * SimulationTime.MILLI),
        this::connect);
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    if (action instanceof VrrpAction.StateChanged
        || (action instanceof VrrpAction.SendAdvert(int priority) && priority == 0)) {
      connectSoon();
      connectBeforeDelayedMove();
    }
  }

  /**
   * If the network follows a moved address with a delay, opens a connection just before it does, so
   * that a handshake is in progress then.
   */
  private void connectBeforeDelayedMove() {
    long follow = world.scenario().physics().followNanos();
    if (follow > 0) {
      long lead =
          random.nextLong(
              random.nextBoolean() ? 10 * SimulationTime.MILLI : 150 * SimulationTime.MILLI);
      world.after(Math.max(0, follow - lead), this::connect);
    }
  }

  @Override
  public void routesChanged(SimulatedHost host) {
    world.after(random.nextLong(10 * SimulationTime.MILLI), this::connect);
    connectBeforeDelayedMove();
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    connectSoon();
    super.fault(fault, begins);
    if (begins
        && fault.kind() == Fault.Kind.SERVER_DIES
        && world.layout().has(ClusterLayout.Option.REDISPATCH)) {
      random
          .longs(REDISPATCH_BURST, 0, 2 * SimulationTime.SECOND)
          .forEach(nanos -> world.after(nanos, this::connect));
    }
    if (begins && fault.kind().drainsServer() && random.nextInt(3) > 0) {
      download(world.layout().servers().get(fault.detail()));
    }
  }

  /**
   * Turns one connection to the server into a busy one that lasts 15 seconds. A drain must wait for
   * that client, although the other directors see none of its packets.
   */
  private void download(InetAddress server) {
    for (SimulatedClientConnection one : open()) {
      if (one.server != null
          && one.server.address().equals(server)
          && one.backoffNanos == 0
          && !one.closing
          && one.establishedAt != SimulationTime.NEVER) {
        one.intervalNanos = BUSY_INTERVAL_NANOS;
        one.closesAt = world.now() + 15 * SimulationTime.SECOND;
        sendIn(one, BUSY_INTERVAL_NANOS);
        return;
      }
    }
  }

  private void connect() {
    if (open().size() >= MAX_OPEN || haveLeft()) {
      return;
    }
    var connection =
        new SimulatedClientConnection(
            nextNumber(), random.nextInt(SimulatedNetwork.GATEWAYS), anyService());
    boolean busy = random.nextInt(5) < 2 || pace > 1;
    connection.intervalNanos = busy ? BUSY_INTERVAL_NANOS : 12 * SimulationTime.SECOND;
    connection.closesAt =
        world.now() + random.nextLong((busy ? 10 : 25) * SimulationTime.SECOND / pace);
    begin(connection);
  }

  private VirtualServer.Key anyService() {
    boolean added =
        world
            .scenario()
            .any(world.now(), world.now(), fault -> fault.kind() == Fault.Kind.SERVICE_ADDED);
    int drawn = random.nextInt(services.size() + (added ? 1 : 0));
    return drawn < services.size() ? services.get(drawn) : world.layout().addedService();
  }

  private void sendIn(SimulatedClientConnection connection, long nanos) {
    long at = world.now() + nanos;
    connection.sendsAt = at;
    world.after(
        nanos,
        () -> {
          if (connection.sendsAt == at && open().contains(connection)) {
            send(connection);
          }
        });
  }

  @Override
  void onMove(SimulatedClientConnection connection) {
    if (random.nextInt(3) == 0) {
      sendIn(connection, random.nextLong(2 * SimulationTime.MILLI));
    }
  }

  @Override
  void onReply(SimulatedClientConnection connection, TcpSegmentKind segment) {
    connection.backoffNanos = 0;
    switch (segment) {
      case SYN -> sendIn(connection, 1 + random.nextLong(20 * SimulationTime.MILLI));
      case DATA ->
          sendIn(
              connection, random.nextLong(connection.intervalNanos / 4, connection.intervalNanos));
      case FIN, RST -> {}
    }
  }

  @Override
  boolean repeatsSyn(SimulatedClientConnection connection) {
    if (connection.repeatedSyns == MAX_REPEATED_SYNS) {
      return false;
    }
    sendIn(connection, SimulationTime.SECOND << connection.repeatedSyns++);
    return true;
  }

  @Override
  boolean retries(SimulatedClientConnection connection) {
    connection.backoffNanos = Math.max(INITIAL_BACKOFF_NANOS, 2 * connection.backoffNanos);
    boolean establishedTcp = !connection.isNew() && !connection.isUdp();
    if (connection.backoffNanos > (establishedTcp ? MAX_BACKOFF_NANOS : SimulationTime.SECOND)) {
      return false;
    }
    sendIn(connection, connection.backoffNanos);
    return true;
  }
}
