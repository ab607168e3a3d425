package dev.sluice.sim.world;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.Segment;
import dev.sluice.sim.plane.Verdict;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Loss.Cause;
import dev.sluice.vrrp.machine.Action;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Opens busy and idle connections all the time, and more of them whenever an address moves. A lost
 * packet is sent again as TCP does; a reset, or a packet at the wrong server, ends a connection. A
 * UDP client repeats its datagram as a new client does its SYN, and accepts any server.
 */
public final class Clients implements Watcher {
  private static final int MOST_OPEN = 24;
  private static final long FIRST_RETRANSMISSION = 200 * Time.MILLI;

  /** A client gives up instead of waiting for longer than this once more. */
  private static final long LAST_RETRANSMISSION = 13 * Time.SECOND;

  private final World world;
  private final SplittableRandom random;
  private final List<VirtualServer.Key> services;
  private final List<Connection> open = new ArrayList<>();
  private int numbers;

  Clients(World world, SplittableRandom random) {
    this.world = world;
    this.random = random;
    this.services =
        world.layout().virtualAddresses().stream().map(world.layout()::serviceAt).toList();
    world.cluster().at(2 * Time.SECOND, this::arrive);
  }

  /** The connections that are open or opening. */
  public List<Connection> open() {
    return Collections.unmodifiableList(open);
  }

  /** Whether name servers send new clients elsewhere now. */
  public boolean haveLeft() {
    return world
        .story()
        .any(world.now(), world.now(), fault -> fault.kind() == Fault.Kind.CLIENTS_LEAVE);
  }

  /** Each open connection sends a packet now. */
  public void speakAll() {
    List.copyOf(open).forEach(this::send);
  }

  /** Whether new clients of an address, behind each gateway and on each path, get a server. */
  public boolean areServed(InetAddress address) {
    for (int i = 0; i < Math.max(Network.GATEWAYS, world.machines().size()); i++) {
      var probe =
          new Connection(numbers++, i % Network.GATEWAYS, world.layout().serviceAt(address));
      world.paths().use(probe);
      Machine via = world.paths().via(probe);
      if (via == null || !world.network().gateway(probe.gateway(), via) || !probe(probe, via)) {
        return false;
      }
    }
    return true;
  }

  /** Whether a new client that was sent to this machine would get a server. */
  public boolean areServed(InetAddress address, Machine by) {
    return probe(new Connection(numbers++, 0, world.layout().serviceAt(address)), by);
  }

  private boolean probe(Connection probe, Machine via) {
    return probe.send(via, Segment.SYN) instanceof Verdict.Forwarded(var server)
        && (via.routes() || !method(probe, via, server).translates())
        && world.network().server(via, server.address());
  }

  // --- what makes clients act
  // ---------------------------------------------------------------------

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
    }
  }

  @Override
  public void routesChanged(Machine machine) {
    world.after(random.nextLong(10 * Time.MILLI), this::connect);
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    crowd();
    if (begins && fault.kind() == Fault.Kind.SERVER_DIES) {
      InetAddress dead = world.layout().servers().get(fault.detail());
      serverStopped(dead);
    }
  }

  /** A server has lost its TCP connections. */
  void serverStopped(InetAddress address) {
    for (Connection one : List.copyOf(open)) {
      if (!one.isUdp() && one.server != null && one.server.address().equals(address)) {
        fail(one, Cause.SERVER_STOPPED, one.server);
      }
    }
  }

  void pathsChanged() {
    for (Connection connection : open) {
      Machine from = connection.via;
      connection.via = world.paths().via(connection);
      if (connection.via != from && connection.server != null) {
        world.watchers.moved(connection, from);
        if (random.nextInt(3) == 0) {
          sendIn(connection, random.nextLong(2 * Time.MILLI));
        }
      }
    }
  }

  // --- one connection
  // -----------------------------------------------------------------------------

  private void connect() {
    if (open.size() >= MOST_OPEN || haveLeft()) {
      return;
    }
    var connection = new Connection(numbers++, random.nextInt(Network.GATEWAYS), anyService());
    boolean busy = random.nextInt(5) < 2;
    connection.pauseNanos = (busy ? 400 : 12_000) * Time.MILLI;
    connection.closesAt = world.now() + random.nextLong((busy ? 10 : 25) * Time.SECOND);
    connection.via = world.paths().via(connection);
    open.add(connection);
    send(connection);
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
          if (connection.sendsAt == at && open.contains(connection)) {
            send(connection);
          }
        });
  }

  private void send(Connection connection) {
    world.paths().use(connection);
    Machine via = connection.via;
    if (via == null || !world.network().gateway(connection.gateway(), via)) {
      unanswered(
          connection,
          via == null ? Cause.NO_DIRECTOR : Cause.DIRECTOR_UNREACHABLE,
          connection.server);
      return;
    }
    Segment segment =
        connection.server == null
            ? Segment.SYN
            : world.now() >= connection.closesAt ? Segment.FIN : Segment.DATA;
    connection.closing = segment == Segment.FIN;
    InetAddress address = connection.service().address();
    boolean opens = connection.isNew() || connection.isUdp();
    boolean known = connection.isKnownAt(via);
    switch (connection.send(via, segment)) {
      case Verdict.Forwarded(var server)
          when !via.routes() && method(connection, via, server).translates() -> {
        if (opens) {
          fail(connection, Cause.NOT_ROUTED, server);
        } else {
          unanswered(connection, Cause.NOT_ROUTED, server);
        }
      }
      // A new entry has a new local port, of which the server knows nothing.
      case Verdict.Forwarded(var server)
          when !opens && !known && method(connection, via, server) == ForwardingMethod.FULLNAT ->
          fail(connection, Cause.RESET, connection.server);

      case Verdict.Forwarded(var server) when !opens && !server.equals(connection.server) ->
          fail(connection, Cause.OTHER_SERVER, connection.server);
      case Verdict.Forwarded(var server) when world.network().server(via, server.address()) -> {
        if (!method(connection, via, server).translates() || replies(connection, server)) {
          reached(connection, via, server, segment);
        } else {
          unanswered(connection, Cause.REPLY_LOST, server);
        }
      }
      // The client tries again from another port, so no plane has two servers for one flow.
      case Verdict.Forwarded(var server) when opens ->
          fail(connection, Cause.SERVER_UNREACHABLE, server);
      case Verdict.Forwarded(var server) ->
          unanswered(connection, Cause.SERVER_UNREACHABLE, server);
      case Verdict.Reset _ ->
          fail(connection, opens ? Cause.NO_SERVER : Cause.RESET, connection.server);
      case Verdict.Passed _ when via.holds(address) || via.announced().containsKey(address) ->
          fail(connection, Cause.NOT_FORWARDED, connection.server);
      case Verdict.Passed _ -> unanswered(connection, Cause.NO_DIRECTOR, connection.server);
      case Verdict.Dropped _ -> unanswered(connection, Cause.DROPPED, connection.server);
    }
  }

  private static ForwardingMethod method(
      Connection connection, Machine via, ServiceTable.RealKey server) {
    return Objects.requireNonNull(via.plane()).method(connection.service(), server);
  }

  private boolean replies(Connection connection, ServiceTable.RealKey server) {
    Machine back = world.paths().back(connection);
    return back != null
        && world.network().server(back, server.address())
        && connection.reply(back, server)
        && world.network().gateway(connection.gateway(), back);
  }

  private void reached(
      Connection connection, Machine via, ServiceTable.RealKey server, Segment segment) {
    if (!server.equals(connection.server)) {
      connection.server = server;
      connection.openedAt = world.now();
    } else {
      connection.establishedAt = Math.min(connection.establishedAt, world.now());
    }
    connection.backoffNanos = 0;
    world.watchers.forwarded(connection, via);
    switch (segment) {
      case SYN -> sendIn(connection, 1 + random.nextLong(20 * Time.MILLI));
      case DATA ->
          sendIn(connection, random.nextLong(connection.pauseNanos / 4, connection.pauseNanos));
      case FIN, RST -> open.remove(connection);
    }
  }

  private void unanswered(
      Connection connection, Cause cause, ServiceTable.@Nullable RealKey server) {
    connection.backoffNanos = Math.max(FIRST_RETRANSMISSION, 2 * connection.backoffNanos);
    boolean patient = !connection.isNew() && !connection.isUdp();
    if (connection.backoffNanos > (patient ? LAST_RETRANSMISSION : Time.SECOND)) {
      fail(connection, cause, server);
    } else {
      world.watchers.lost(new Loss(connection, cause, connection.via, server, false));
      sendIn(connection, connection.backoffNanos);
    }
  }

  private void fail(Connection connection, Cause cause, ServiceTable.@Nullable RealKey server) {
    open.remove(connection);
    world.watchers.lost(new Loss(connection, cause, connection.via, server, true));
  }
}
