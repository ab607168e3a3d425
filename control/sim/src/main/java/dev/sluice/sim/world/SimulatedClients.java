package dev.sluice.sim.world;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlaneVerdict;
import dev.sluice.sim.plane.TcpSegmentKind;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.world.ClientPacketLoss.Cause;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the simulated clients. It carries each client packet through the network and a
 * director's data plane to a real server, and carries the reply back. Every packet is reported to
 * the watchers, either as forwarded or as a {@link ClientPacketLoss} with its cause.
 *
 * <p>A reset ends a connection, and so does a TCP segment that arrives at the wrong server. The
 * subclasses decide when clients connect, send and retransmit. Everything runs on the simulation's
 * thread.
 */
public abstract sealed class SimulatedClients implements SimulationWatcher
    permits RandomClients, SteadyClients {

  final SimulatedWorld world;
  private final List<SimulatedClientConnection> open = new ArrayList<>();
  private int nextConnectionNumber;

  SimulatedClients(SimulatedWorld world) {
    this.world = world;
  }

  /** Called when a packet of the connection got a reply. */
  abstract void onReply(SimulatedClientConnection connection, TcpSegmentKind segment);

  /** Called when a packet got no reply. Returns whether the client will retransmit it. */
  abstract boolean retries(SimulatedClientConnection connection);

  /**
   * Called when a server has not answered a SYN. Returns whether the client repeats the SYN from
   * the same port.
   */
  abstract boolean repeatsSyn(SimulatedClientConnection connection);

  /** Called when the connection's packets go to another director from now on. */
  void onMove(SimulatedClientConnection connection) {}

  /** Returns the connections that are open or opening. */
  public List<SimulatedClientConnection> open() {
    return Collections.unmodifiableList(open);
  }

  /** Returns whether DNS currently sends new clients elsewhere. */
  public boolean haveLeft() {
    return world
        .scenario()
        .any(world.now(), world.now(), fault -> fault.kind() == Fault.Kind.CLIENTS_LEAVE);
  }

  /** Makes each open connection send a packet now. */
  public void sendOnAll() {
    List.copyOf(open).forEach(this::send);
  }

  /**
   * Returns whether new clients of an address get a server, behind each gateway and on each path.
   */
  public boolean areServed(InetAddress address) {
    for (int i = 0; i < Math.max(SimulatedNetwork.GATEWAYS, world.hosts().size()); i++) {
      var probe =
          new SimulatedClientConnection(
              nextConnectionNumber++,
              i % SimulatedNetwork.GATEWAYS,
              world.layout().serviceAt(address));
      world.paths().beforeSend(probe);
      SimulatedHost via = world.paths().via(probe);
      if (via == null
          || !world.network().reachesGateway(probe.gateway(), via)
          || !probe(probe, via)) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether a new client that was sent to this director would get a server. */
  public boolean areServed(InetAddress address, SimulatedHost by) {
    return probe(
        new SimulatedClientConnection(nextConnectionNumber++, 0, world.layout().serviceAt(address)),
        by);
  }

  private boolean probe(SimulatedClientConnection probe, SimulatedHost via) {
    return probe.send(via, TcpSegmentKind.SYN) instanceof MemoryPlaneVerdict.Forwarded(var server)
        && routes(probe, via, server)
        && world.network().reachesServer(via, server.address());
  }

  @Override
  public void fault(Fault fault, boolean begins) {

    if (begins && fault.kind() == Fault.Kind.SERVER_DIES) {
      InetAddress dead = world.layout().servers().get(fault.detail());
      serverStopped(dead);
    }
  }

  /** Fails all TCP connections to a server that has died. */
  void serverStopped(InetAddress address) {
    for (SimulatedClientConnection one : List.copyOf(open)) {
      if (!one.isUdp() && one.server != null && one.server.address().equals(address)) {
        fail(one, Cause.SERVER_STOPPED, one.server);
      }
    }
  }

  void pathsChanged() {
    for (SimulatedClientConnection connection : open) {
      SimulatedHost from = connection.via;
      connection.via = world.paths().via(connection);
      if (connection.via != from && connection.server != null) {
        world.watchers.moved(connection, from);
        onMove(connection);
      }
    }
  }

  int nextNumber() {
    return nextConnectionNumber++;
  }

  /** Sends a connection's first packet. */
  void begin(SimulatedClientConnection connection) {
    connection.via = world.paths().via(connection);
    open.add(connection);
    send(connection);
  }

  void send(SimulatedClientConnection connection) {
    world.paths().beforeSend(connection);
    SimulatedHost via = connection.via;
    if (via == null
        || !world.network().reachesGateway(connection.gateway(), via, connection.address())) {
      unanswered(
          connection,
          via == null ? Cause.NO_DIRECTOR : Cause.DIRECTOR_UNREACHABLE,
          connection.server);
      return;
    }
    via.onClientPacket(connection.address());
    TcpSegmentKind segment =
        connection.server == null
            ? TcpSegmentKind.SYN
            : world.now() >= connection.closesAt ? TcpSegmentKind.FIN : TcpSegmentKind.DATA;
    if (segment == TcpSegmentKind.SYN) {
      via.onNewClient(connection.service(), false);
    }
    connection.closing = segment == TcpSegmentKind.FIN;
    deliver(connection, via, segment, connection.send(via, segment));
  }

  /**
   * Carries a packet on according to the data plane's verdict, and reports it as forwarded or lost.
   */
  private void deliver(
      SimulatedClientConnection connection,
      SimulatedHost via,
      TcpSegmentKind segment,
      MemoryPlaneVerdict verdict) {
    InetAddress address = connection.address();
    boolean opens = connection.isNew() || connection.isUdp();

    switch (verdict) {
      case MemoryPlaneVerdict.Forwarded(var server) when !routes(connection, via, server) -> {
        if (opens) {
          fail(connection, Cause.NOT_ROUTED, server);
        } else {
          unanswered(connection, Cause.NOT_ROUTED, server);
        }
      }
      // With full NAT, a new entry has a new local port, which the server does not know.
      case MemoryPlaneVerdict.Forwarded(var server)
          when !opens
              && connection.entry == null
              && method(connection, via, server) == ForwardingMethod.FULLNAT ->
          fail(connection, Cause.RESET, connection.server);

      case MemoryPlaneVerdict.Forwarded(var server)
          when !opens && !server.equals(connection.server) ->
          fail(connection, Cause.OTHER_SERVER, connection.server);
      case MemoryPlaneVerdict.Forwarded(var server)
          when world.network().reachesServer(via, server.address()) -> {
        if (!method(connection, via, server).translates() || deliverReply(connection, server)) {
          reached(connection, via, server, segment);
        } else {
          unanswered(connection, Cause.REPLY_LOST, server);
        }
      }
      case MemoryPlaneVerdict.Forwarded(var server)
          when opens && world.network().refuses(via, server.address()) ->
          refused(connection, via, server);
      case MemoryPlaneVerdict.Forwarded(var server)
          when opens && redispatches(connection, via) && repeatsSyn(connection) ->
          world.watchers.lost(
              new ClientPacketLoss(connection, Cause.SERVER_UNREACHABLE, via, server, false));
      // The client tries again from another port, so no plane has two servers for one flow.
      case MemoryPlaneVerdict.Forwarded(var server) when opens ->
          fail(connection, Cause.SERVER_UNREACHABLE, server);
      case MemoryPlaneVerdict.Forwarded(var server) ->
          unanswered(connection, Cause.SERVER_UNREACHABLE, server);
      case MemoryPlaneVerdict.Reset _ ->
          fail(connection, opens ? Cause.NO_SERVER : Cause.RESET, connection.server);
      case MemoryPlaneVerdict.Passed _
          when via.holds(address) || via.announced().containsKey(address) ->
          fail(connection, Cause.NOT_FORWARDED, connection.server);
      case MemoryPlaneVerdict.Passed _ ->
          unanswered(connection, Cause.NO_DIRECTOR, connection.server);
      case MemoryPlaneVerdict.Dropped _ -> unanswered(connection, Cause.DROPPED, connection.server);
    }
  }

  private boolean routes(
      SimulatedClientConnection connection, SimulatedHost via, ServiceTable.RealKey server) {
    return world.network().passesForeignSources(via)
        && (via.ipForwarding() || !method(connection, via, server).translates());
  }

  private static boolean redispatches(SimulatedClientConnection connection, SimulatedHost via) {
    ServiceTable.Service service =
        Objects.requireNonNull(via.plane()).service(connection.service());
    return service != null && service.features().redispatch();
  }

  private void refused(
      SimulatedClientConnection connection, SimulatedHost via, ServiceTable.RealKey server) {
    boolean passes =
        method(connection, via, server).translates()
            && world.paths().replyDirector(connection) == via;
    MemoryPlaneVerdict verdict =
        passes ? connection.onServerReset(via) : new MemoryPlaneVerdict.Reset();
    if (verdict instanceof MemoryPlaneVerdict.Forwarded) {
      deliver(connection, via, TcpSegmentKind.SYN, verdict);
    } else if (verdict instanceof MemoryPlaneVerdict.Dropped && repeatsSyn(connection)) {
      world.watchers.lost(
          new ClientPacketLoss(connection, Cause.SERVER_REFUSES, via, server, false));
    } else {
      fail(connection, Cause.SERVER_REFUSES, server);
    }
  }

  private static ForwardingMethod method(
      SimulatedClientConnection connection, SimulatedHost via, ServiceTable.RealKey server) {
    return Objects.requireNonNull(via.plane()).method(connection.service(), server);
  }

  private boolean deliverReply(SimulatedClientConnection connection, ServiceTable.RealKey server) {
    SimulatedHost back = world.paths().replyDirector(connection);
    connection.replyDirector = back;
    return back != null
        && world.network().reachesServer(back, server.address())
        && connection.reply(back, server)
        && world.network().reachesGateway(connection.gateway(), back);
  }

  private void reached(
      SimulatedClientConnection connection,
      SimulatedHost via,
      ServiceTable.RealKey server,
      TcpSegmentKind segment) {
    if (!server.equals(connection.server)) {
      via.onNewClient(connection.service(), true);
      connection.server = server;
      connection.openedAt = world.now();
    } else {
      connection.establishedAt = Math.min(connection.establishedAt, world.now());
    }
    connection.answeredAt = world.now();
    world.watchers.forwarded(connection, via);
    if (segment == TcpSegmentKind.FIN) {
      open.remove(connection);
    }
    onReply(connection, segment);
  }

  private void unanswered(
      SimulatedClientConnection connection, Cause cause, ServiceTable.@Nullable RealKey server) {
    if (!retries(connection)) {
      fail(connection, cause, server);
    } else {
      world.watchers.lost(new ClientPacketLoss(connection, cause, connection.via, server, false));
    }
  }

  private void fail(
      SimulatedClientConnection connection, Cause cause, ServiceTable.@Nullable RealKey server) {
    open.remove(connection);
    world.watchers.lost(new ClientPacketLoss(connection, cause, connection.via, server, true));
  }
}
