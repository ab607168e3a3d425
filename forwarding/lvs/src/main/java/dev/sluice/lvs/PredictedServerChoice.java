package dev.sluice.lvs;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * The data plane's prediction of what it would do with a client's packet now, as shown by {@code
 * sluice which}. The query, {@link InspectablePlane#predictServer}, has no side effects: the next
 * real connection gets the same server as without it.
 *
 * @param verdict {@code forwarded}, or the reason why no server gets the packet, named as in the
 *     data plane's status
 * @param service the service that matches the packet, or null if none does
 * @param real the chosen server, even if the packet would not reach it; null if none is chosen
 * @param method the forwarding method of the chosen server, or null without a server
 * @param reason why this server is chosen, or null without a server
 */
public record PredictedServerChoice(
    String verdict,
    VirtualServer.@Nullable Key service,
    ServiceTable.@Nullable RealKey real,
    @Nullable ForwardingMethod method,
    @Nullable Reason reason) {

  /** The verdict for a packet that is forwarded to a server. */
  public static final String FORWARDED = "forwarded";

  /**
   * The hypothetical packet of a query. It belongs to the connection that the client already has
   * from this port, or else opens a new connection.
   *
   * @param clientPort the client's port, or 0 for any port from which the client has no connection
   * @param ifindex the index of the interface on which the packet arrives, or 0 for any interface
   */
  public record Packet(
      InetAddress client,
      int clientPort,
      InetAddress destination,
      int port,
      Protocol protocol,
      int ifindex) {
    /** Returns a copy with another client port. */
    public Packet withClientPort(int port) {
      return new Packet(client, port, destination, this.port, protocol, ifindex);
    }

    /** Returns a copy with another protocol. */
    public Packet withProtocol(Protocol other) {
      return new Packet(client, clientPort, destination, port, other, ifindex);
    }
  }

  /** The reason why a server is chosen. */
  public sealed interface Reason {
    /**
     * The client already has a connection to the server from this port.
     *
     * @param state the connection's state, as shown in connection listings
     * @param expiresInSeconds the time until the entry expires if no further packet arrives
     */
    record Connection(String state, long expiresInSeconds) implements Reason {}

    /** Persistence sends the client back to the server that it used before. */
    record Persistence(long expiresInSeconds) implements Reason {}

    /** The scheduler would pick this server for the next new connection. */
    record Scheduled() implements Reason {}
  }

  /** Returns whether the packet would be forwarded to a server. */
  public boolean isServed() {
    return verdict.equals(FORWARDED);
  }
}
