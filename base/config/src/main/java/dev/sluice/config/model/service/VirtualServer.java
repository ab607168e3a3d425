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
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@code virtual_server} block, also called a service: the address, port and protocol to which
 * clients connect, with the scheduler and the real servers behind it.
 *
 * @param mark the firewall mark that selects the service instead of an address, or 0
 * @param name a display name that is not part of the service's identity, or null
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

  /**
   * The scheduler and the persistence settings, which decide the server that a client gets and for
   * how long.
   *
   * @param scheduler keepalived's name for the scheduler, such as {@code rr} or {@code wrr}
   * @param flags the scheduler's flags as written, such as {@code sh-port}
   * @param onePacket whether each UDP packet is scheduled separately
   * @param hashed whether connections are hashed by both endpoints
   * @param persistenceTimeout how long a client stays with its server, or zero for no persistence
   * @param persistenceMask the prefix length of the networks that count as one client, or 0 for
   *     single hosts
   * @param persistenceEngine {@code sip}, or null for none
   */
  public record Scheduling(
      @SetBy("lb_algo") String scheduler,
      @SetBy("") List<String> flags,
      @SetBy("ops") boolean onePacket,
      boolean hashed,
      Duration persistenceTimeout,
      @SetBy("persistence_granularity") int persistenceMask,
      @Nullable String persistenceEngine) {
    /** The names of IPVS's schedulers, plus {@code maglev}, which only sluice has. */
    public static final List<String> SCHEDULERS =
        List.of(
            "rr", "wrr", "lc", "wlc", "lblc", "lblcr", "sh", "mh", "dh", "fo", "ovf", "sed", "nq",
            "twos", "maglev");

    public Scheduling {
      flags = List.copyOf(flags);
    }
  }

  /**
   * The quorum of a service, and its behavior when too few servers are up.
   *
   * @param alpha whether real servers count as down until their first successful check
   * @param omega whether the quorum and real server scripts also run when the daemon stops
   * @param quorum the minimum total weight of the live servers that keeps the service up
   * @param sorryServer the fallback server, or null for none
   * @param sorryServerInhibit whether the sorry server gets weight 0 instead of being removed when
   *     it is not needed
   * @param haSuspend whether checks are suspended while the VIP is not on this host
   * @param policy further rules such as slow start, or null if servers are added and removed
   *     immediately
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
    /** Returns this pool in a site, with the sorry server as that site reaches it. */
    public Pool inSite(Site.Tiers tiers, @Nullable SorryServer sorry) {
      PoolPolicy old =
          policy == null ? new PoolPolicy(Duration.ZERO, null, 0, List.of(), null, null) : policy;
      var next =
          new PoolPolicy(
              old.slowStart(),
              old.failOpen(),
              old.passive(),
              old.sources(),
              tiers,
              old.nodes(),
              old.expectedServers());
      return new Pool(alpha, omega, quorum, hysteresis, sorry, sorryServerInhibit, haSuspend, next);
    }

    /** Returns this pool with the given port filled in, if its sorry server has none. */
    Pool withDefaultSorryPort(int port) {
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
   * @param mark the firewall mark that selects the service, or 0 for none. With a mark, the address
   *     is the wildcard address of its family, the port is 0, and the protocol is meaningless.
   */
  public record Key(InetAddress address, int port, Protocol protocol, long mark) {
    private static final InetAddress ANY4 = InetAddress.ofLiteral("0.0.0.0");
    private static final InetAddress ANY6 = InetAddress.ofLiteral("::");

    public Key {
      if (mark < 0 || mark > 0xffffffffL) {
        throw new IllegalArgumentException("a firewall mark is 1 to 4294967295, not " + mark);
      }
    }

    /**
     * Creates the key of a service with an address, a port and a protocol. Port 0 stands for all
     * ports.
     */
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

    // Compares the components directly. The generated method of a record is slow until the JIT has
    // optimized it, and map lookups call it often.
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
   * Returns a copy of this service for one member of a group. Servers without a port get the key's
   * port.
   *
   * @param key the member's key, which has the same protocol as this service
   */
  public VirtualServer withKey(Key key) {
    return new VirtualServer(
        key.address(),
        key.port(),
        protocol,
        key.mark(),
        scheduling,
        forwarding,
        pool.withDefaultSorryPort(key.port()),
        limits,
        notification,
        realServers.stream().map(r -> r.port() == 0 ? r.withPort(key.port()) : r).toList(),
        name);
  }

  /** Returns the DNS names and files from which further servers are discovered. */
  public List<ServerSource> sources() {
    return pool.policy() == null ? List.of() : pool.policy().sources();
  }

  /** Whether a real server or the sorry server has one of these addresses, and direct routing. */
  public boolean routesDirectlyTo(Set<InetAddress> servers) {
    SorryServer sorry = pool().sorryServer();
    return (sorry != null
            && servers.contains(sorry.address())
            && sorry.forwarding().method() == ForwardingMethod.DR)
        || realServers().stream()
            .anyMatch(real ->
                servers.contains(real.address())
                    && real.forwarding().method() == ForwardingMethod.DR);
  }

  /**
   * Returns the configured servers, followed by each discovery source's template for the servers
   * that it finds.
   */
  public List<RealServer> serversAndTemplates() {
    return sources().isEmpty()
        ? realServers
        : Stream.concat(realServers.stream(), sources().stream().map(ServerSource::template))
            .toList();
  }

  /** Returns a copy with other real servers. */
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

  /** Returns a copy with other rules for its pool. */
  public VirtualServer with(Pool other) {
    return new VirtualServer(
        address,
        port,
        protocol,
        mark,
        scheduling,
        forwarding,
        other,
        limits,
        notification,
        realServers,
        name);
  }

  /** Returns a copy with other limits. */
  public VirtualServer with(ConnectionLimits others) {
    return new VirtualServer(
        address,
        port,
        protocol,
        mark,
        scheduling,
        forwarding,
        pool,
        others,
        notification,
        realServers,
        name);
  }

  /** Returns a copy with another name, or without a name if the argument is null. */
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

  /**
   * Returns whether one server gets all clients while the others stand by, as with {@code lb_algo
   * fo}.
   */
  public boolean hasStandbys() {
    return scheduling().scheduler().equals("fo");
  }

  /**
   * Returns whether only one server at a time may get clients, as for a database with one writer.
   */
  public boolean hasPrimary() {
    return hasStandbys() && Objects.equals(expectedServers(), 1);
  }

  /** Whether it is a UDP service whose flows stay with a drained server. */
  public boolean keepsFlowsInDrain() {
    return limits.drain().udp() && (protocol() == Protocol.UDP || mark() != 0);
  }

  /** Returns how many servers should pass their checks, or null if all should. */
  public @Nullable Integer expectedServers() {
    return pool.policy() == null ? null : pool.policy().expectedServers();
  }
}
