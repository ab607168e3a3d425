package dev.sluice.lvs;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * What would become of a client's packet now. Asking changes nothing: the next connection gets the
 * server that it would have got.
 *
 * @param verdict {@code forwarded}, or why no server gets the packet; as in the plane's status
 * @param service null: it belongs to none
 * @param real that is chosen, also where the packet does not reach it; null: none
 * @param method how the server is reached; null without a server
 * @param reason why this server; null without one
 */
public record ServerChoice(
    String verdict,
    VirtualServer.@Nullable Key service,
    ServiceTable.@Nullable RealKey real,
    @Nullable ForwardingMethod method,
    @Nullable Reason reason) {

  /** The verdict on a packet that a server gets. */
  public static final String FORWARDED = "forwarded";

  /**
   * A packet that opens a connection, or belongs to the one that the client has from this port.
   *
   * @param clientPort 0: one from which it has no connection
   * @param ifindex of the device that it comes in by; 0: any
   */
  public record Packet(
      InetAddress client,
      int clientPort,
      InetAddress destination,
      int port,
      Protocol protocol,
      int ifindex) {
    /** The same from another port. */
    public Packet from(int port) {
      return new Packet(client, port, destination, this.port, protocol, ifindex);
    }

    /** The same of another protocol. */
    public Packet by(Protocol other) {
      return new Packet(client, clientPort, destination, port, other, ifindex);
    }
  }

  /** Why it is this server. */
  public sealed interface Reason {
    /**
     * The client has a connection with it from this port.
     *
     * @param state as in lists of connections
     * @param expiresInSeconds without another packet
     */
    record Connection(String state, long expiresInSeconds) implements Reason {}

    /** Persistence: the client had it before. */
    record Persistence(long expiresInSeconds) implements Reason {}

    /** The scheduler names it for the next new connection. */
    record Scheduled() implements Reason {}
  }

  /** Whether a server gets the packet. */
  public boolean served() {
    return verdict.equals(FORWARDED);
  }
}
