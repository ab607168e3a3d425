package dev.sluice.sim.world;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.plane.MemoryPlaneVerdict;
import dev.sluice.sim.plane.TcpSegmentKind;
import dev.sluice.sim.scenario.PreconfiguredCluster;
import dev.sluice.sim.scenario.SimulationTime;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/**
 * One TCP connection or UDP flow of a simulated client: its addresses, the director and the server
 * that it currently uses, and its timers. Only {@link SimulatedClients} and its subclasses change
 * it. Watchers read it, and can ask whether a director's data plane has an entry for it.
 */
public final class SimulatedClientConnection {
  private final int number;
  private final int gateway;
  private final VirtualServer.Key service;
  private final InetAddress address;
  private final InetAddress client;
  private final int port;

  /**
   * The flow's hash, from 0 to 1, for routers that divide the hash range among their next hops. If
   * it is empty, routers use the connection's number modulo the number of next hops.
   */
  OptionalDouble flowHash = OptionalDouble.empty();

  @Nullable RealKey entry;

  @Nullable SimulatedHost via;
  @Nullable SimulatedHost replyDirector;
  @Nullable RealKey server;
  long openedAt;
  long answeredAt;
  long establishedAt = SimulationTime.NEVER;

  /** The interval between two packets of the connection. */
  long intervalNanos;

  long closesAt;
  long sendsAt;
  boolean closing;
  int repeatedSyns;

  /** The delay before the next retransmission, or 0 if the last packet got a reply. */
  long backoffNanos;

  SimulatedClientConnection(int number, int gateway, VirtualServer.Key service) {
    this(
        number,
        gateway,
        new PreconfiguredCluster.Target(service.address(), service),
        1 + number % 250,
        1024 + number);
  }

  SimulatedClientConnection(
      int number, int gateway, PreconfiguredCluster.Target target, int host, int port) {
    this.number = number;
    this.gateway = gateway;
    this.service = target.service();
    this.address = target.address();
    this.port = port;
    this.client = InetAddress.ofLiteral((service.ipv6() ? "2001:db8:c::" : "203.0.113.") + host);
  }

  public int number() {
    return number;
  }

  public boolean isUdp() {
    return service.protocol() == Protocol.UDP;
  }

  /** Returns whether no server has answered the connection yet. */
  public boolean isNew() {
    return server == null;
  }

  /** Returns whether the connection is new, and has repeated a SYN that a server did not answer. */
  public boolean isRepeatingSyn() {
    return isNew() && repeatedSyns > 0;
  }

  public int gateway() {
    return gateway;
  }

  public VirtualServer.Key service() {
    return service;
  }

  /**
   * Returns the VIP to which the client sends. The key of a service with a firewall mark does not
   * contain it.
   */
  public InetAddress address() {
    return address;
  }

  public int clientPort() {
    return port;
  }

  /** Returns whether a synced entry describes this connection, whichever server the entry names. */
  public boolean isDescribedBy(SyncedConnection shared) {
    byte[] bytes = client.getAddress();
    return shared.clientPort() == port
        && (int) shared.clientLow() == ByteBuffer.wrap(bytes).getInt(bytes.length - Integer.BYTES)
        && shared.server().service().equals(service);
  }

  /** Returns whether the client's last packet was its FIN. */
  public boolean isClosing() {
    return closing;
  }

  /**
   * Returns the server in the connection entry that the last packet found on a director, or null if
   * it found no entry.
   */
  public @Nullable RealKey entry() {
    return entry;
  }

  /** Returns the director to which the client's packets are sent, or null if there is none. */
  public @Nullable SimulatedHost via() {
    return via;
  }

  /**
   * Returns the director to which the server last sent a reply, or null if there is none, as with
   * direct routing.
   */
  public @Nullable SimulatedHost replyDirector() {
    return replyDirector;
  }

  /** Returns the server that answered the SYN, or null if none has yet. */
  public @Nullable RealKey server() {
    return server;
  }

  /** Returns the time at which the server answered the SYN. */
  public long openedAt() {
    return openedAt;
  }

  /**
   * Returns whether a host's data plane has an entry for this connection, with the right server.
   */
  public boolean isKnownAt(SimulatedHost host) {
    MemoryPlane plane = host.plane();
    return plane != null && server != null && server.equals(plane.serverOf(service, client, port));
  }

  /**
   * Returns whether the connection could continue on a host: its plane has the entry, the server is
   * in the plane's table, and the client has not sent its FIN.
   */
  public boolean canContinueAt(SimulatedHost host) {
    MemoryPlane plane = host.plane();
    ServiceTable.Service table = plane == null ? null : plane.service(service);
    return table != null
        && !closing
        && isKnownAt(host)
        && table.reals().stream().anyMatch(real -> real.key().equals(server));
  }

  /**
   * Returns when the packet that completes the handshake got through, or {@link
   * SimulationTime#NEVER} if it has not yet.
   */
  public long establishedAt() {
    return establishedAt;
  }

  /**
   * Returns whether a host's data plane has an entry for this connection that is still half-open.
   */
  public boolean isHalfOpenAt(SimulatedHost host) {
    MemoryPlane plane = host.plane();
    return plane != null && plane.isHalfOpen(service, client, port);
  }

  /** Passes a packet of this connection to a host's data plane, and returns the verdict. */
  MemoryPlaneVerdict send(SimulatedHost to, TcpSegmentKind segment) {
    MemoryPlane plane = to.plane();
    entry = plane == null ? null : plane.serverOf(service, client, port);
    return plane == null
        ? new MemoryPlaneVerdict.Passed()
        : plane.packet(service, client, port, segment);
  }

  /** Passes a server's reset of the SYN to a host's data plane, and returns the verdict. */
  MemoryPlaneVerdict onServerReset(SimulatedHost to) {
    return Objects.requireNonNull(to.plane()).onServerReset(service, client, port);
  }

  /** Passes a server's reply to a host, and returns whether the host forwards it to the client. */
  boolean reply(SimulatedHost to, RealKey from) {
    MemoryPlane plane = to.plane();
    if (plane == null || !to.ipForwarding() || !plane.reply(service, client, port, from)) {
      return false;
    }
    if (isNew()) {
      plane.onSynAck(service, client, port);
    }
    return true;
  }

  @Override
  public String toString() {
    return "connection " + number + " to " + service;
  }
}
