package dev.sluice.diagnose.symptom;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.VrfRoutes;
import dev.sluice.linux.netlink.XfrmPolicies;
import dev.sluice.linux.netlink.XfrmPolicy;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The network around a symptom: the routes to a server and to a waiting client.
 *
 * @param director the address at which the server reaches this machine, preferably a virtual one,
 *     which moves to the next master; null: not known
 * @param router the router between this machine and the server; null: it is on the link
 * @param client a client without an answer; null: none is known
 * @param neighbours whether client and server are on one link
 * @param closed the kernel's setting that prevents forwarding; null: it forwards
 * @param here whether the server is this machine itself
 * @param encrypted the client or server that an IPsec policy of this machine may require encryption
 *     to; null: none
 * @param exit a router on the server's link by which this machine reaches the client; null: none is
 *     known
 * @param reply the result of probing the server; null: there is none
 * @param servers what the director knows about the servers
 */
public record NetworkContext(
    @Nullable InetAddress director,
    @Nullable InetAddress router,
    @Nullable InetAddress client,
    boolean neighbours,
    @Nullable String closed,
    boolean here,
    @Nullable InetAddress encrypted,
    @Nullable InetAddress exit,
    @Nullable ProbeResult reply,
    ServerFacts servers) {
  /** The context of which nothing is known. */
  public static final NetworkContext UNKNOWN = new NetworkContext(null, null, null, false, null);

  /** A context without VRRP. */
  public NetworkContext(
      @Nullable InetAddress director,
      @Nullable InetAddress router,
      @Nullable InetAddress client,
      boolean neighbours,
      @Nullable String closed) {
    this(
        director,
        router,
        client,
        neighbours,
        closed,
        /* here= */ false,
        /* encrypted= */ null,
        /* exit= */ null,
        /* reply= */ null,
        ServerFacts.UNKNOWN);
  }

  /** This context with the result of probing the server. */
  public NetworkContext with(@Nullable ProbeResult seen) {
    return new NetworkContext(
        director, router, client, neighbours, closed, here, encrypted, exit, seen, servers);
  }

  /** This context with the current facts about the servers. */
  public NetworkContext withServers(ServerFacts now) {
    return new NetworkContext(
        director, router, client, neighbours, closed, here, encrypted, exit, reply, now);
  }

  /** Reads the routes from the kernel. */
  public static NetworkContext of(
      InetAddress server, @Nullable InetAddress client, @Nullable String closed) {
    try (var netlink = RouteNetlink.open()) {
      var routes = new VrfRoutes(netlink);
      Route there = routes.to(server).orElse(null);
      if (there == null || !there.forwards()) {
        boolean here = there != null && there.local();
        return new NetworkContext(
            /* director= */ null,
            /* router= */ null,
            client,
            /* neighbours= */ false,
            closed,
            here,
            /* encrypted= */ null,
            /* exit= */ null,
            /* reply= */ null,
            ServerFacts.UNKNOWN);
      }
      Route back = client == null ? null : routes.to(client).orElse(null);
      boolean neighbours =
          back != null
              && back.forwards()
              && back.gateway() == null
              && there.gateway() == null
              && back.outInterface() == there.outInterface();
      InetAddress director = there.preferredSource();
      if (director != null && there.gateway() == null) {
        director = lasting(director, server, netlink.addresses());
      }
      InetAddress encrypted = encrypted(client, server);
      InetAddress exit =
          back != null && there.gateway() == null && back.outInterface() == there.outInterface()
              ? back.gateway()
              : null;
      return new NetworkContext(
          director,
          there.gateway(),
          client,
          neighbours,
          closed,
          false,
          encrypted,
          exit,
          null,
          ServerFacts.UNKNOWN);
    } catch (SyscallException e) {
      return new NetworkContext(
          /* director= */ null,
          /* router= */ null,
          client,
          /* neighbours= */ false,
          closed); // a route that refuses leads nowhere
    }
  }

  /**
   * The director's address for a server: a virtual one in the network that they share, else our
   * own.
   */
  static InetAddress lasting(
      InetAddress own, InetAddress server, List<InterfaceAddress> addresses) {
    int shared =
        addresses.stream()
            .filter(a -> a.address().equals(own))
            .mapToInt(InterfaceAddress::prefixLength)
            .findFirst()
            .orElse(0);
    return shared == 0
        ? own
        : addresses.stream()
            .filter(InterfaceAddress::movable)
            .map(InterfaceAddress::address)
            .filter(a -> sameNetwork(a, server, shared))
            .findFirst()
            .orElse(own);
  }

  private static boolean sameNetwork(InetAddress a, InetAddress b, int prefixLength) {
    byte[] one = a.getAddress();
    byte[] other = b.getAddress();
    if (one.length != other.length) {
      return false;
    }
    int differs = 8 * one.length - new BigInteger(1, one).xor(new BigInteger(1, other)).bitLength();
    return differs >= prefixLength;
  }

  /** The first address that a policy requires encryption for. */
  private static @Nullable InetAddress encrypted(@Nullable InetAddress... ends) {
    try (XfrmPolicies kernel = XfrmPolicies.open()) {
      if (kernel == null) {
        return null;
      }
      List<XfrmPolicy> policies = kernel.read();
      return Stream.of(ends)
          .filter(Objects::nonNull)
          .filter(end -> policies.stream().anyMatch(p -> p.demands() && p.destination().holds(end)))
          .findFirst()
          .orElse(null);
    }
  }
}
