package dev.sluice.lvs.connection;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A connection as directors tell each other of it; or a template, which says where a persistent
 * client belongs.
 *
 * @param server where its packets go
 * @param clientHigh the first 64 bits of an IPv6 client's address; of an IPv4 client's 0
 * @param clientLow the last 64 bits; an IPv4 address in the lower 32
 * @param clientPort 0 of a template
 * @param idle since its last packet, in hundredths of a second, so that no clock has to agree with
 *     another; negative: a template whose time was prolonged
 * @param detail null: nothing else is known of it
 * @param undated its director does not send its clock, so {@code idle} lacks the time on the way
 */
public record SharedConnection(
    Server server,
    long clientHigh,
    long clientLow,
    int clientPort,
    ConnectionState state,
    int idle,
    @Nullable Detail detail,
    boolean undated) {

  /** One whose idle time is accurate. */
  public SharedConnection(
      Server server,
      long clientHigh,
      long clientLow,
      int clientPort,
      ConnectionState state,
      int idle,
      @Nullable Detail detail) {
    this(server, clientHigh, clientLow, clientPort, state, idle, detail, false);
  }

  /** The same from a director that does not send its clock. */
  public SharedConnection asUndated() {
    return new SharedConnection(
        server, clientHigh, clientLow, clientPort, state, idle, detail, true);
  }

  /** The same after so many hundredths of a second without a packet. */
  public SharedConnection older(int hundredths) {
    return new SharedConnection(
        server, clientHigh, clientLow, clientPort, state, idle + hundredths, detail, undated);
  }

  /**
   * A real server of a service.
   *
   * @param method says whether its answers pass the director
   * @param removed the director that tells no longer uses it: it has what is left of its
   *     connections, and gets no others
   */
  public record Server(
      VirtualServer.Key service, RealKey real, ForwardingMethod method, boolean removed) {
    /** One that is in use. */
    public Server(VirtualServer.Key service, RealKey real, ForwardingMethod method) {
      this(service, real, method, false);
    }
  }

  /** A detail that few connections have. */
  public sealed interface Detail {}

  /** A template that stands for a SIP call. */
  public record Call(String id) implements Detail {}

  /**
   * A connection of a service by firewall mark, whose server answers through the director: where
   * the client connected to, which the service does not say.
   */
  public record Destination(Protocol protocol, InetAddress address, int port) implements Detail {}

  /**
   * With full NAT: from where its server sees the connection come.
   *
   * @param address the director's
   * @param protocol also a firewall mark's
   * @param serverPort where it goes to
   * @param destination of a service by firewall mark; else null
   */
  public record LocalPort(
      InetAddress address,
      int port,
      Protocol protocol,
      int serverPort,
      Numbers numbers,
      @Nullable Destination destination)
      implements Detail {}

  /**
   * How the two ends of a TCP connection with full NAT count differently.
   *
   * @param sequence what is added to the client's sequence numbers for the server
   * @param timestamp and to its timestamps
   * @param answer what is added to the server's sequence numbers for the client
   * @param answerTimestamp and to its timestamps
   * @param proxied how far the SYN proxy has come and which window scale the server has, as the
   *     plane writes it; 0: there was none
   * @param nextSequence after the connection's end: what the server expects on this port; else 0
   * @param nextTimestamp likewise
   * @param first the sequence number at which the server learns who its client is
   * @param told how it does and how far that is, as the plane writes it; the lowest eight bits are
   *     the length of the PROXY header
   */
  public record Numbers(
      int sequence,
      int timestamp,
      int answer,
      int answerTimestamp,
      int proxied,
      int nextSequence,
      int nextTimestamp,
      int first,
      int told) {}
}
