package dev.sluice.lvs.symptom;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A symptom that no health check shows: clients of a service are not served, or soon will not be.
 * It has the facts only; probable causes are worked out elsewhere.
 */
public sealed interface Symptom {

  /**
   * The service and the servers concerned.
   *
   * @param servers the service's servers that it concerns
   * @param all whether these are all that had clients: then nobody is served
   */
  record Scope(
      VirtualServer.Key service, ForwardingMethod method, List<RealKey> servers, boolean all) {
    public Scope {
      servers = List.copyOf(servers);
    }
  }

  /**
   * Attempts of clients since the last completed connection.
   *
   * @param connections that clients opened
   * @param packets that these clients sent
   * @param nanos since the first of them
   * @param retried whether clients repeated their SYN, as those do that wait for an answer
   * @param significant whether so many would not fail by chance
   */
  record Tried(long connections, long packets, long nanos, boolean retried, boolean significant) {}

  /**
   * Whether it is a fault, and not the work of a port scanner or of a monitor that never completes
   * a handshake. Either the server is seen to fail, or enough clients are seen to wait.
   *
   * @param serverFails a closer look has shown that the server does not serve
   */
  default boolean isConfirmed(boolean serverFails) {
    return switch (this) {
      case Unanswered(var _, Tried tried, boolean silent) ->
          serverFails
              || (silent ? tried.retried || tried.significant : tried.retried && tried.significant);
      case Unfinished(var _, Tried tried) -> serverFails || (tried.retried && tried.significant);
      case Refused(var _, Tried tried) -> tried.significant;
      case NoPort _, Returning _, BehindRouter _, AddressTaken _ -> true;
    };
  }

  /** Identifies the symptom while it lasts, so that it is reported once. */
  Object subject();

  /**
   * Connections were opened and none was completed.
   *
   * @param silent NAT: no packet of the servers' came back this way, either
   */
  record Unanswered(Scope scope, Tried tried, boolean silent) implements Symptom {
    @Override
    public Object subject() {
      return List.of("unanswered", scope.service, servers(scope));
    }
  }

  /** NAT: the servers answer, this way, and no client goes on. */
  record Unfinished(Scope scope, Tried tried) implements Symptom {
    @Override
    public Object subject() {
      return List.of("unfinished", scope.service, servers(scope));
    }
  }

  /** NAT: the servers refuse the connections, all or most of them. */
  record Refused(Scope scope, Tried tried) implements Symptom {
    @Override
    public Object subject() {
      return List.of("refused", scope.service, servers(scope));
    }
  }

  /**
   * Full NAT: this director drops the SYNs, because it has no free local port.
   *
   * @param dropped packets of the whole service meanwhile
   */
  record NoPort(Scope scope, Tried tried, long dropped) implements Symptom {
    @Override
    public Object subject() {
      return List.of("no port", scope.service, servers(scope));
    }
  }

  /** Packets for the server come back, again and again, until their time to live is over. */
  record Returning(Scope scope, Tried tried) implements Symptom {
    @Override
    public Object subject() {
      return List.of("returning", scope.service, servers(scope));
    }
  }

  /** Direct routing, and the way to the server leads through a router. */
  record BehindRouter(Scope scope, InetAddress router) implements Symptom {
    @Override
    public Object subject() {
      return List.of("behind router", scope.service, servers(scope));
    }
  }

  /**
   * Another machine also claims one of our virtual addresses.
   *
   * @param prefixLength with which this machine has it
   * @param mac the other machine's hardware address, as text
   * @param host the other machine's own address, if known: a real server's, if it is one
   * @param server whether that is a real server
   * @param director whether that server is also a director of the cluster
   * @param duplicate one of this machine's own addresses that the other machine has, too; null:
   *     none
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

    /** A claim of a machine that is not known to be a director. */
    public AddressTaken(
        InetAddress vip,
        int prefixLength,
        String device,
        String mac,
        @Nullable InetAddress host,
        boolean server) {
      this(vip, prefixLength, device, mac, host, server, false, null);
    }

    /** The same claim, of a server that is also a director. */
    public AddressTaken byDirector() {
      return new AddressTaken(vip, prefixLength, device, mac, host, server, true, duplicate);
    }

    /** The same claim, of a machine that also has one of this machine's own addresses. */
    public AddressTaken byClone(InetAddress ownAddress) {
      return new AddressTaken(
          vip,
          prefixLength,
          device,
          mac,
          /* host= */ null,
          /* server= */ false,
          /* director= */ false,
          ownAddress);
    }

    @Override
    public Object subject() {
      return List.of("address taken", vip, device, mac);
    }
  }

  private static List<RealKey> servers(Scope scope) {
    return scope.all ? List.of() : scope.servers;
  }
}
