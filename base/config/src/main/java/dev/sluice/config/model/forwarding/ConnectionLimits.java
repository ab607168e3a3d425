package dev.sluice.config.model.forwarding;

import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Time limits of a virtual server's connections, and limits for its clients.
 *
 * @param tcpSeconds how long an established connection outlives its last packet; 0: as all others
 * @param tcpFinSeconds the same after a FIN
 * @param udpSeconds the same of UDP
 * @param lostServer what becomes of connections whose server was removed
 * @param allow only these clients are answered; empty: everybody
 * @param deny but not these; the longest prefix that fits decides
 * @param newConnections the most in a second, further ones are dropped; 0: no limit
 * @param newConnectionsPerClient the same of one IPv4 address or IPv6 /64
 * @param synProxy whether clients answer the director before their server hears of them
 * @param drain which connections a drain waits for
 * @param redispatch whether failed handshakes go to another server, and trigger checks
 * @param connectionLog gets a line for each new connection; null: none
 */
public record ConnectionLimits(
    @SetBy("timeout_tcp") int tcpSeconds,
    @SetBy("timeout_tcpfin") int tcpFinSeconds,
    @SetBy("timeout_udp") int udpSeconds,
    LostServer lostServer,
    List<Net> allow,
    List<Net> deny,
    @SetBy("max_new_connections") int newConnections,
    @SetBy("max_new_connections_per_client") int newConnectionsPerClient,
    SynProxy synProxy,
    Drain drain,
    boolean redispatch,
    @Nullable Path connectionLog) {
  private static final ConnectionLimits NONE =
      new ConnectionLimits(
          0,
          0,
          0,
          LostServer.STANDARD,
          List.of(),
          List.of(),
          0,
          0,
          SynProxy.OFF,
          Drain.STANDARD,
          false,
          null);

  public ConnectionLimits {
    allow = List.copyOf(allow);
    deny = List.copyOf(deny);
  }

  /** Nothing is written. */
  public static ConnectionLimits none() {
    return NONE;
  }

  /**
   * {@code syn_proxy}.
   *
   * @param wanted always, or at times
   * @param above only while more handshakes than these a second stay half open; 0: always
   */
  public record SynProxy(boolean wanted, int above) {
    public static final SynProxy OFF = new SynProxy(false, 0);
    public static final SynProxy ON = new SynProxy(true, 0);

    /** {@code syn_proxy auto RATE}. */
    public static SynProxy auto(int rate) {
      return new SynProxy(true, rate);
    }

    /** As the file has it. */
    @Override
    public String toString() {
      return !wanted ? "off" : above == 0 ? "on" : "auto " + above;
    }
  }

  /**
   * {@code drain_idle} and {@code drain_udp}.
   *
   * @param idleSeconds a drained server without a packet for so long counts as empty
   * @param udp UDP flows stay with a drained server
   */
  public record Drain(@SetBy("drain_idle") int idleSeconds, @SetBy("drain_udp") boolean udp) {
    public static final Drain STANDARD = new Drain(60, false);
  }

  /** {@code lost_server}. */
  public enum LostServer {
    /** As {@code expire_nodest_conn} says. */
    STANDARD,
    /**
     * The same, and idle clients are reset too. But a server that is down only because its service
     * port refuses keeps its established connections, unless the scheduler is {@code fo}.
     */
    GRACEFUL,
    /** Packets are dropped until the entry expires: the kernel's default. */
    DROP,
    /** The client is reset. */
    RESET,
    /** Another server gets the packet, which resets it, or goes on with it where it can. */
    RESCHEDULE
  }

  /** Addresses that agree in their leading bits. */
  public record Net(InetAddress address, int bits) {
    /** The network of this length that has an address. */
    public static Net around(InetAddress member, int bits) {
      byte[] bytes = member.getAddress();
      for (int i = 0; i < bytes.length; i++) {
        bytes[i] &= (byte) (0xff00 >> Math.clamp(bits - 8L * i, 0, 8));
      }
      return new Net(Addresses.of(bytes), bits);
    }

    /** Whether the two have an address in common. */
    public boolean overlaps(Net other) {
      return contains(other.address) || other.contains(address);
    }

    /** Whether an address is in it. */
    public boolean contains(InetAddress one) {
      byte[] ours = address.getAddress();
      byte[] its = one.getAddress();
      boolean same = ours.length == its.length;
      for (int i = 0; same && 8 * i < bits; i++) {
        same = ((ours[i] ^ its[i]) & 0xff) >> Math.max(0, 8 * (i + 1) - bits) == 0;
      }
      return same;
    }

    @Override
    public String toString() {
      return Addresses.text(address) + "/" + bits;
    }
  }
}
