package dev.sluice.sim.world;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.Segment;
import dev.sluice.sim.plane.Verdict;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.world.Loss.Cause;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Takes the packets of clients through routers and directors to the servers, and back. A reset, or
 * a TCP segment at the wrong server, ends a connection. Subclasses decide when clients send.
 */
public abstract sealed class Clients implements Watcher permits RandomClients, SteadyClients {

  final World world;
  private final List<Connection> open = new ArrayList<>();
  private int numbers;

  Clients(World world) {
    this.world = world;
  }

  /** A packet was answered. */
  abstract void onAnswer(Connection connection, Segment segment);

  /** A packet was not answered; returns whether the client will send it again. */
  abstract boolean retries(Connection connection);

  /** A server has not answered a SYN; returns whether the client repeats it from the same port. */
  abstract boolean repeatsSyn(Connection connection);

  /** Its packets go to another director from now on. */
  void onMove(Connection connection) {}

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

  @Override
  public void fault(Fault fault, boolean begins) {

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
        onMove(connection);
      }
    }
  }

  int nextNumber() {
    return numbers++;
  }

  /** Sends a connection's first packet. */
  void begin(Connection connection) {
    connection.via = world.paths().via(connection);
    open.add(connection);
    send(connection);
  }

  void send(Connection connection) {
    world.paths().use(connection);
    Machine via = connection.via;
    if (via == null || !world.network().gateway(connection.gateway(), via, connection.address())) {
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
    deliver(connection, via, segment, connection.send(via, segment));
  }

  private void deliver(Connection connection, Machine via, Segment segment, Verdict verdict) {
    InetAddress address = connection.address();
    boolean opens = connection.isNew() || connection.isUdp();

    switch (verdict) {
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
          when !opens
              && connection.entry == null
              && method(connection, via, server) == ForwardingMethod.FULLNAT ->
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
      case Verdict.Forwarded(var server)
          when opens && world.network().refuses(via, server.address()) ->
          refused(connection, via, server);
      case Verdict.Forwarded(var server)
          when opens && redispatches(connection, via) && repeatsSyn(connection) ->
          world.watchers.lost(new Loss(connection, Cause.SERVER_UNREACHABLE, via, server, false));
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

  private static boolean redispatches(Connection connection, Machine via) {
    ServiceTable.Service service =
        Objects.requireNonNull(via.plane()).service(connection.service());
    return service != null && service.features().redispatch();
  }

  private void refused(Connection connection, Machine via, ServiceTable.RealKey server) {
    boolean passes =
        method(connection, via, server).translates() && world.paths().back(connection) == via;
    Verdict verdict = passes ? connection.refusal(via) : new Verdict.Reset();
    if (verdict instanceof Verdict.Forwarded) {
      deliver(connection, via, Segment.SYN, verdict);
    } else if (verdict instanceof Verdict.Dropped && repeatsSyn(connection)) {
      world.watchers.lost(new Loss(connection, Cause.SERVER_REFUSES, via, server, false));
    } else {
      fail(connection, Cause.SERVER_REFUSES, server);
    }
  }

  private static ForwardingMethod method(
      Connection connection, Machine via, ServiceTable.RealKey server) {
    return Objects.requireNonNull(via.plane()).method(connection.service(), server);
  }

  private boolean replies(Connection connection, ServiceTable.RealKey server) {
    Machine back = world.paths().back(connection);
    connection.back = back;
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
    connection.answeredAt = world.now();
    world.watchers.forwarded(connection, via);
    if (segment == Segment.FIN) {
      open.remove(connection);
    }
    onAnswer(connection, segment);
  }

  private void unanswered(
      Connection connection, Cause cause, ServiceTable.@Nullable RealKey server) {
    if (!retries(connection)) {
      fail(connection, cause, server);
    } else {
      world.watchers.lost(new Loss(connection, cause, connection.via, server, false));
    }
  }

  private void fail(Connection connection, Cause cause, ServiceTable.@Nullable RealKey server) {
    open.remove(connection);
    world.watchers.lost(new Loss(connection, cause, connection.via, server, true));
  }
}
