package dev.sluice.sim.world;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.Segment;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Time;
import dev.sluice.vrrp.machine.Action;
import java.net.InetAddress;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Opens busy and idle connections all the time, and more of them whenever an address moves. A lost
 * packet is sent again as TCP does. A UDP client repeats its datagram as a new client does its SYN.
 */
final class RandomClients extends Clients {
  private static final int MOST_OPEN = 24;
  private static final long BUSY_PAUSE = 400 * Time.MILLI;
  private static final long FIRST_RETRANSMISSION = 200 * Time.MILLI;

  /** A client gives up instead of waiting for longer than this once more. */
  private static final long LAST_RETRANSMISSION = 13 * Time.SECOND;

  /** After 1, 3 and 7 seconds. */
  private static final int MOST_REPEATED_SYNS = 3;

  private static final int RUSH = 12;

  private final SplittableRandom random;
  private final List<VirtualServer.Key> services;

  RandomClients(World world, SplittableRandom random) {
    super(world);
    this.random = random;
    this.services =
        world.layout().virtualAddresses().stream().map(world.layout()::serviceAt).toList();
    world.cluster().at(2 * Time.SECOND, this::arrive);
    for (Fault fault : world.story().faults()) {
      // No scan finds these before their director fails.
      if ((fault.kind().restarts() || fault.kind().cutsOff()) && fault.from() > 2 * Time.SECOND) {
        world.cluster().at(fault.from() - 1 - random.nextLong(100 * Time.MILLI), this::connect);
      }
    }
  }

  private void arrive() {
    connect();
    world.after(random.nextLong(1_400 * Time.MILLI), this::arrive);
  }

  /** The moments around a change are the ones that matter, so clients crowd there. */
  private void crowd() {
    world.after(
        random.nextLong(random.nextBoolean() ? Time.MILLI : 150 * Time.MILLI), this::connect);
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    if (action instanceof Action.StateChanged
        || (action instanceof Action.SendAdvert(int priority) && priority == 0)) {
      crowd();
      crowdBeforeFollowing();
    }
  }

  /** In a slow world the clients move later, and some are in their handshakes then. */
  private void crowdBeforeFollowing() {
    long follow = world.story().physics().followNanos();
    if (follow > 0) {
      long lead = random.nextLong(random.nextBoolean() ? 10 * Time.MILLI : 150 * Time.MILLI);
      world.after(Math.max(0, follow - lead), this::connect);
    }
  }

  @Override
  public void routesChanged(Machine machine) {
    world.after(random.nextLong(10 * Time.MILLI), this::connect);
    crowdBeforeFollowing();
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    crowd();
    super.fault(fault, begins);
    if (begins
        && fault.kind() == Fault.Kind.SERVER_DIES
        && world.layout().has(Layout.Option.REDISPATCH)) {
      random.longs(RUSH, 0, 2 * Time.SECOND).forEach(nanos -> world.after(nanos, this::connect));
    }
    if (begins && fault.kind().drainsServer() && random.nextInt(3) > 0) {
      download(world.layout().servers().get(fault.detail()));
    }
  }

  /** A drain has to wait for one busy client, while the other directors see no packet. */
  private void download(InetAddress server) {
    for (Connection one : open()) {
      if (one.server != null
          && one.server.address().equals(server)
          && one.backoffNanos == 0
          && !one.closing
          && one.establishedAt != Time.NEVER) {
        one.pauseNanos = BUSY_PAUSE;
        one.closesAt = world.now() + 15 * Time.SECOND;
        sendIn(one, BUSY_PAUSE);
        return;
      }
    }
  }

  private void connect() {
    if (open().size() >= MOST_OPEN || haveLeft()) {
      return;
    }
    var connection = new Connection(nextNumber(), random.nextInt(Network.GATEWAYS), anyService());
    boolean busy = random.nextInt(5) < 2;
    connection.pauseNanos = busy ? BUSY_PAUSE : 12 * Time.SECOND;
    connection.closesAt = world.now() + random.nextLong((busy ? 10 : 25) * Time.SECOND);
    begin(connection);
  }

  private VirtualServer.Key anyService() {
    boolean added =
        world
            .story()
            .any(world.now(), world.now(), fault -> fault.kind() == Fault.Kind.SERVICE_ADDED);
    int drawn = random.nextInt(services.size() + (added ? 1 : 0));
    return drawn < services.size() ? services.get(drawn) : world.layout().addedService();
  }

  private void sendIn(Connection connection, long nanos) {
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
  void onMove(Connection connection) {
    if (random.nextInt(3) == 0) {
      sendIn(connection, random.nextLong(2 * Time.MILLI));
    }
  }

  @Override
  void onAnswer(Connection connection, Segment segment) {
    connection.backoffNanos = 0;
    switch (segment) {
      case SYN -> sendIn(connection, 1 + random.nextLong(20 * Time.MILLI));
      case DATA ->
          sendIn(connection, random.nextLong(connection.pauseNanos / 4, connection.pauseNanos));
      case FIN, RST -> {}
    }
  }

  @Override
  boolean repeatsSyn(Connection connection) {
    if (connection.repeatedSyns == MOST_REPEATED_SYNS) {
      return false;
    }
    sendIn(connection, Time.SECOND << connection.repeatedSyns++);
    return true;
  }

  @Override
  boolean retries(Connection connection) {
    connection.backoffNanos = Math.max(FIRST_RETRANSMISSION, 2 * connection.backoffNanos);
    boolean patient = !connection.isNew() && !connection.isUdp();
    if (connection.backoffNanos > (patient ? LAST_RETRANSMISSION : Time.SECOND)) {
      return false;
    }
    sendIn(connection, connection.backoffNanos);
    return true;
  }
}
