package dev.sluice.config.model.service;

import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code virtual_server}.
 *
 * @param mark 0, or the firewall mark that selects the service instead of an address
 * @param name for people, not part of its identity; null: it has none
 */
public record VirtualServer(
    InetAddress address,
    int port,
    Protocol protocol,
    long mark,
    Scheduling scheduling,
    Forwarding forwarding,
    Pool pool,
    ConnectionLimits limits,
    ServerNotification notification,
    @SetBy("real_server") List<RealServer> realServers,
    @Nullable String name) {

  public VirtualServer {
    realServers = List.copyOf(realServers);
  }

  /** Without a name. */
  public VirtualServer(
      InetAddress address,
      int port,
      Protocol protocol,
      long mark,
      Scheduling scheduling,
      Forwarding forwarding,
      Pool pool,
      ConnectionLimits limits,
      ServerNotification notification,
      List<RealServer> realServers) {
    this(
        address,
        port,
        protocol,
        mark,
        scheduling,
        forwarding,
        pool,
        limits,
        notification,
        realServers,
        null);
  }

  /**
   * Which server a client gets, and for how long.
   *
   * @param scheduler keepalived's name of it: {@code rr}, {@code wrr}, …
   * @param flags as written: {@code sh-port}
   * @param onePacket each UDP packet is scheduled on its own
   * @param hashed connections are hashed by both ends
   * @param persistenceTimeout zero: no persistence
   * @param persistenceMask clients that agree in so many leading bits count as one; 0: single hosts
   * @param persistenceEngine null: none; else {@code sip}
   */
  public record Scheduling(
      @SetBy("lb_algo") String scheduler,
      @SetBy("") List<String> flags,
      @SetBy("ops") boolean onePacket,
      boolean hashed,
      Duration persistenceTimeout,
      @SetBy("persistence_granularity") int persistenceMask,
      @Nullable String persistenceEngine) {
    /** The names of IPVS's schedulers, and maglev, which is ours. */
    public static final List<String> SCHEDULERS =
        List.of(
            "rr", "wrr", "lc", "wlc", "lblc", "lblcr", "sh", "mh", "dh", "fo", "ovf", "sed", "nq",
            "twos", "maglev");

    public Scheduling {
      flags = List.copyOf(flags);
    }
  }

  /**
   * When its servers suffice, and what happens when they do not.
   *
   * @param alpha real servers start down until their first success
   * @param omega quorum and real-server scripts run at stop, too
   * @param quorum the least sum of alive weights that keeps the service up
   * @param sorryServer null: none
   * @param sorryServerInhibit weight 0 instead of removal when the sorry server leaves
   * @param haSuspend do not check while the address is not on this machine
   * @param policy null: servers come and go at once
   */
  public record Pool(
      boolean alpha,
      boolean omega,
      int quorum,
      int hysteresis,
      @Nullable SorryServer sorryServer,
      boolean sorryServerInhibit,
      boolean haSuspend,
      @Nullable PoolPolicy policy) {
    /** This pool with a port for a sorry server that has none. */
    Pool at(int port) {
      return sorryServer == null || sorryServer.port() != 0
          ? this
          : new Pool(
              alpha,
              omega,
              quorum,
              hysteresis,
              new SorryServer(sorryServer.address(), port, sorryServer.forwarding()),
              sorryServerInhibit,
              haSuspend,
              policy);
    }
  }

  /** {@code sorry_server}: takes all traffic while the service has no quorum. */
  public record SorryServer(InetAddress address, int port, Forwarding forwarding) {}

  /**
   * The identity of a service.
   *
   * @param mark 0, or the firewall mark that selects it; then the address is the any-address of its
   *     family, the port 0, and the protocol means nothing
   */
  public record Key(InetAddress address, int port, Protocol protocol, long mark) {
    private static final InetAddress ANY4 = InetAddress.ofLiteral("0.0.0.0");
    private static final InetAddress ANY6 = InetAddress.ofLiteral("::");

    public Key {
      if (mark < 0 || mark > 0xffffffffL) {
        throw new IllegalArgumentException("a firewall mark is 1 to 4294967295, not " + mark);
      }
    }

    /** The key of a service at an address, a port (0: all of them) and a protocol. */
    public Key(InetAddress address, int port, Protocol protocol) {
      this(address, port, protocol, 0);
    }

    /**
     * The key of a service that a firewall mark selects.
     *
     * @param ipVersion 4 or 6
     */
    public static Key ofMark(long mark, int ipVersion) {
      return new Key(ipVersion == 6 ? ANY6 : ANY4, 0, Protocol.TCP, mark);
    }

    // Written out: what a record brings is slow until it is compiled well, and maps ask it a lot.
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Key k
          && port == k.port
          && mark == k.mark
          && protocol == k.protocol
          && address.equals(k.address);
    }

    @Override
    public int hashCode() {
      return 31 * (31 * (31 * address.hashCode() + port) + protocol.hashCode())
          + Long.hashCode(mark);
    }

    /** Whether its packets have IPv6. */
    public boolean ipv6() {
      return address instanceof Inet6Address;
    }

    @Override
    public String toString() {
      if (mark != 0) {
        return "fwmark " + mark + (ipv6() ? " inet6" : "");
      }
      return Addresses.endpoint(address, port)
          + "/"
          + protocol.name().toLowerCase(java.util.Locale.ROOT);
    }
  }

  /**
   * This service under another key: a member of a group. Servers without a port have the key's.
   *
   * @param key with the protocol of this
   */
  public VirtualServer as(Key key) {
    return new VirtualServer(
        key.address(),
        key.port(),
        protocol,
        key.mark(),
        scheduling,
        forwarding,
        pool.at(key.port()),
        limits,
        notification,
        realServers.stream().map(r -> r.port() == 0 ? r.at(key.port()) : r).toList(),
        name);
  }

  /** Where further servers are looked up. */
  public List<ServerSource> sources() {
    return pool.policy() == null ? List.of() : pool.policy().sources();
  }

  /** Whether a real server or the sorry server has this address, and direct routing. */
  public boolean routesDirectlyTo(InetAddress server) {
    SorryServer sorry = pool().sorryServer();
    return (sorry != null
            && sorry.address().equals(server)
            && sorry.forwarding().method() == ForwardingMethod.DR)
        || realServers().stream()
            .anyMatch(real ->
                real.address().equals(server) && real.forwarding().method() == ForwardingMethod.DR);
  }

  /** Its servers, and for each source one that shows how those from there are configured. */
  public List<RealServer> writtenServers() {
    return sources().isEmpty()
        ? realServers
        : Stream.concat(realServers.stream(), sources().stream().map(ServerSource::template))
            .toList();
  }

  /** This service with other real servers. */
  public VirtualServer with(List<RealServer> others) {
    return new VirtualServer(
        address,
        port,
        protocol,
        mark,
        scheduling,
        forwarding,
        pool,
        limits,
        notification,
        others,
        name);
  }

  /** This service with another name; null: with none. */
  public VirtualServer named(@Nullable String otherName) {
    return new VirtualServer(
        address,
        port,
        protocol,
        mark,
        scheduling,
        forwarding,
        pool,
        limits,
        notification,
        realServers,
        otherName);
  }

  /** The identity of the service. */
  public Key key() {
    return mark == 0
        ? new Key(address, port, protocol)
        : Key.ofMark(mark, address instanceof Inet6Address ? 6 : 4);
  }

  /** Whether one server is to have all clients, as with {@code lb_algo fo}. */
  public boolean hasStandbys() {
    return scheduling().scheduler().equals("fo");
  }

  /** Whether it is a UDP service whose flows stay with a drained server. */
  public boolean keepsFlowsInDrain() {
    return limits.drain().udp() && (protocol() == Protocol.UDP || mark() != 0);
  }
}
