package dev.sluice.lvs.symptom;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An observation that a service's clients are not served, or soon will not be, although no health
 * check fails. {@link HandshakeMonitor} derives most symptoms from the data plane's counters.
 * {@link BehindRouter} and {@link AddressTaken} come from probes of the local network.
 *
 * <p>A symptom holds only the facts. The module {@code diagnose} works out the probable causes and
 * the message for the operator.
 */
public sealed interface Symptom {

  /**
   * The service and the servers that a symptom concerns.
   *
   * @param servers the affected servers
   * @param all whether these are all servers that had clients, in which case no client is served
   */
  record Scope(
      VirtualServer.Key service, ForwardingMethod method, List<RealKey> servers, boolean all) {
    public Scope {
      servers = List.copyOf(servers);
    }
  }

  /**
   * The clients' connection attempts since the last completed handshake.
   *
   * @param connections the number of connections that clients opened
   * @param packets the number of packets that these clients sent
   * @param durationNanos the time since the first attempt
   * @param retried whether clients retransmitted their SYNs, as real clients do while they wait for
   *     a reply
   * @param significant whether the failures are too many to be chance
   */
  record FailedAttempts(
      long connections, long packets, long durationNanos, boolean retried, boolean significant) {}

  /**
   * Returns whether the symptom is a real fault, and not caused by a port scanner or by a
   * monitoring tool that never completes a handshake. That requires evidence that the server fails,
   * or that enough clients are waiting.
   *
   * @param serverFails whether a probe or a health check has shown that the server does not serve
   */
  default boolean isConfirmed(boolean serverFails) {
    return switch (this) {
      case Unanswered(var _, FailedAttempts tried, boolean silent) ->
          serverFails
              || (silent ? tried.retried || tried.significant : tried.retried && tried.significant);
      case Unfinished(var _, FailedAttempts tried) ->
          serverFails || (tried.retried && tried.significant);
      case Refused(var _, FailedAttempts tried) -> tried.significant;
      case NoPort _, Returning _, BehindRouter _, AddressTaken _ -> true;
    };
  }

  /**
   * Returns a key that stays equal while the symptom lasts, so that the symptom is reported only
   * once.
   */
  Object identity();

  /**
   * Clients opened connections, and no handshake completed.
   *
   * @param silent with NAT, whether no packet from the servers came back through this director
   *     either
   */
  record Unanswered(Scope scope, FailedAttempts tried, boolean silent) implements Symptom {
    @Override
    public Object identity() {
      return List.of("unanswered", scope.service, servers(scope));
    }
  }

  /**
   * With NAT, the servers' replies pass through this director, but no client completes the
   * handshake.
   */
  record Unfinished(Scope scope, FailedAttempts tried) implements Symptom {
    @Override
    public Object identity() {
      return List.of("unfinished", scope.service, servers(scope));
    }
  }

  /** With NAT, the servers refuse at least half of the connections. */
  record Refused(Scope scope, FailedAttempts tried) implements Symptom {
    @Override
    public Object identity() {
      return List.of("refused", scope.service, servers(scope));
    }
  }

  /**
   * With full NAT, this director drops the SYNs because it has no free local port.
   *
   * @param dropped the packets dropped in the whole service during these attempts
   */
  record NoPort(Scope scope, FailedAttempts tried, long dropped) implements Symptom {
    @Override
    public Object identity() {
      return List.of("no port", scope.service, servers(scope));
    }
  }

  /**
   * A routing loop: packets sent to the server keep coming back to the director until their TTL
   * expires.
   */
  record Returning(Scope scope, FailedAttempts tried) implements Symptom {
    @Override
    public Object identity() {
      return List.of("returning", scope.service, servers(scope));
    }
  }

  /**
   * The server uses direct routing, which needs it to be on the local link, but the route to it
   * leads through a router.
   */
  record BehindRouter(Scope scope, InetAddress router) implements Symptom {
    @Override
    public Object identity() {
      return List.of("behind router", scope.service, servers(scope));
    }
  }

  /**
   * Another host also claims one of this director's VIPs.
   *
   * @param prefixLength the prefix length with which this host has the VIP
   * @param mac the other host's MAC address, as text
   * @param host the other host's own address, or null if it is unknown; for a real server, its
   *     configured address
   * @param server whether the other host is a real server
   * @param director whether that server is also a director of the cluster
   * @param duplicate one of this host's own addresses that the other host also has, or null if
   *     there is none
   */
  record AddressTaken(
      InetAddress vip,
      int prefixLength,
      String device,
      String mac,
      @Nullable InetAddress host,
      boolean server,
      boolean director,
      @Nullable InetAddress duplicate)
      implements Symptom {

    /** Creates the symptom for a host that is not known to be a director. */
    public AddressTaken(
        InetAddress vip,
        int prefixLength,
        String device,
        String mac,
        @Nullable InetAddress host,
        boolean server) {
      this(vip, prefixLength, device, mac, host, server, false, null);
    }

    /** Returns a copy which says that the other host is a real server and also a director. */
    public AddressTaken byDirector() {
      return new AddressTaken(vip, prefixLength, device, mac, host, server, true, duplicate);
    }

    /**
     * Returns a copy which says that the other host also has one of this host's own addresses, as a
     * cloned host would.
     */
    public AddressTaken byClone(InetAddress localAddress) {
      return new AddressTaken(
          vip,
          prefixLength,
          device,
          mac,
          /* host= */ null,
          /* server= */ false,
          /* director= */ false,
          localAddress);
    }

    @Override
    public Object identity() {
      return List.of("address taken", vip, device, mac);
    }
  }

  private static List<RealKey> servers(Scope scope) {
    return scope.all ? List.of() : scope.servers;
  }
}
