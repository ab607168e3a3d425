package dev.sluice.sim.world;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.plane.Segment;
import dev.sluice.sim.plane.Verdict;
import dev.sluice.sim.story.Installation;
import dev.sluice.sim.story.Time;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/** A client's TCP connection or UDP flow. Only {@link Clients} changes it. */
public final class Connection {
  private final int number;
  private final int gateway;
  private final VirtualServer.Key service;
  private final InetAddress address;
  private final InetAddress client;
  private final int port;

  /** Its hash in routers that divide a range, 0 to 1; empty: they go by its number. */
  OptionalDouble position = OptionalDouble.empty();

  @Nullable RealKey entry;

  @Nullable Machine via;
  @Nullable Machine back;
  @Nullable RealKey server;
  long openedAt;
  long answeredAt;
  long establishedAt = Time.NEVER;

  /** Between its packets. */
  long pauseNanos;

  long closesAt;
  long sendsAt;
  boolean closing;
  int repeatedSyns;

  /** The pause before the next retransmission; 0: the last packet was answered. */
  long backoffNanos;

  Connection(int number, int gateway, VirtualServer.Key service) {
    this(
        number,
        gateway,
        new Installation.Target(service.address(), service),
        1 + number % 250,
        1024 + number);
  }

  Connection(int number, int gateway, Installation.Target target, int host, int port) {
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

  /** Whether no server has answered it yet. */
  public boolean isNew() {
    return server == null;
  }

  /** Whether it is new, and has repeated a SYN that a server did not answer. */
  public boolean isRepeatingSyn() {
    return isNew() && repeatedSyns > 0;
  }

  public int gateway() {
    return gateway;
  }

  public VirtualServer.Key service() {
    return service;
  }

  /** The virtual address by which it is routed; a service by firewall mark does not say it. */
  public InetAddress address() {
    return address;
  }

  public int clientPort() {
    return port;
  }

  /** Whether a director means this connection, with whichever server. */
  public boolean is(SharedConnection shared) {
    byte[] bytes = client.getAddress();
    return shared.clientPort() == port
        && (int) shared.clientLow() == ByteBuffer.wrap(bytes).getInt(bytes.length - Integer.BYTES)
        && shared.server().service().equals(service);
  }

  /** Whether its last packet was its FIN. */
  public boolean isClosing() {
    return closing;
  }

  /** The server in the entry that its last packet found at a director; null: there was none. */
  public @Nullable RealKey entry() {
    return entry;
  }

  /** The machine that its packets are sent to; null: none. */
  public @Nullable Machine via() {
    return via;
  }

  /** The machine that its server last sent a reply to; null: none, as with direct routing. */
  public @Nullable Machine back() {
    return back;
  }

  /** The server that answered its SYN; null: none did yet. */
  public @Nullable RealKey server() {
    return server;
  }

  /** When that was. */
  public long openedAt() {
    return openedAt;
  }

  /** Whether a machine's plane has it, with its server. */
  public boolean isKnownAt(Machine machine) {
    MemoryPlane plane = machine.plane();
    return plane != null && server != null && server.equals(plane.serverOf(service, client, port));
  }

  /** The same, that server is in the plane's table, and the client has not sent its FIN. */
  public boolean goesOnAt(Machine machine) {
    MemoryPlane plane = machine.plane();
    ServiceTable.Service table = plane == null ? null : plane.service(service);
    return table != null
        && !closing
        && isKnownAt(machine)
        && table.reals().stream().anyMatch(real -> real.key().equals(server));
  }

  /** When the packet that ends its handshake got through; {@link Time#NEVER}: none did yet. */
  public long establishedAt() {
    return establishedAt;
  }

  /** Whether a machine's plane has it, and has not learned of the end of its handshake. */
  public boolean isHalfOpenAt(Machine machine) {
    MemoryPlane plane = machine.plane();
    return plane != null && plane.isHalfOpen(service, client, port);
  }

  /** What a machine does with a packet of it. */
  Verdict send(Machine to, Segment segment) {
    MemoryPlane plane = to.plane();
    entry = plane == null ? null : plane.serverOf(service, client, port);
    return plane == null ? new Verdict.Passed() : plane.packet(service, client, port, segment);
  }

  /** What a machine does with a server's reset of its SYN. */
  Verdict refusal(Machine to) {
    return Objects.requireNonNull(to.plane()).refusal(service, client, port);
  }

  /** Whether a machine passes a server's reply on to the client. */
  boolean reply(Machine to, RealKey from) {
    MemoryPlane plane = to.plane();
    if (plane == null || !to.routes() || !plane.reply(service, client, port, from)) {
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
