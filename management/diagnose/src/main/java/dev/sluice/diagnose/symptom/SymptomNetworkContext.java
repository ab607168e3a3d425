package dev.sluice.diagnose.symptom;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.VrfRouteLookup;
import dev.sluice.linux.netlink.XfrmPolicy;
import dev.sluice.linux.netlink.XfrmPolicyReader;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What this host knows about the network path between a failing client and its server. {@link #of}
 * reads it from the kernel's routes when a symptom appears, and {@link SymptomExplainer} uses it to
 * select the likely cause.
 *
 * @param director the address at which the server reaches this host, preferably a VIP, which moves
 *     to the next master; null if it is not known
 * @param router the router between this host and the server, or null if the server is on the link
 * @param client a client that got no answer, or null if none is known
 * @param onSameLink whether the client and the server are on the same link
 * @param blockingSysctl the sysctl that prevents forwarding, or null if the kernel forwards
 * @param serverIsLocal whether the server is this host itself
 * @param encrypted the client or server to which an IPsec policy of this host may require
 *     encryption, or null
 * @param routerToClient a router on the server's link through which this host reaches the client,
 *     or null if none is known
 * @param reply the result of probing the server, or null if there is none
 * @param servers what the director knows about the servers
 */
public record SymptomNetworkContext(
    @Nullable InetAddress director,
    @Nullable InetAddress router,
    @Nullable InetAddress client,
    boolean onSameLink,
    @Nullable String blockingSysctl,
    boolean serverIsLocal,
    @Nullable InetAddress encrypted,
    @Nullable InetAddress routerToClient,
    @Nullable ServerProbeResult reply,
    SymptomServerFacts servers) {
  /** The context in which nothing is known about the path. */
  public static final SymptomNetworkContext UNKNOWN =
      new SymptomNetworkContext(null, null, null, false, null);

  /**
   * Creates a context from the routes alone, without IPsec policies, a probe result or facts about
   * the servers.
   */
  public SymptomNetworkContext(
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
        /* serverIsLocal= */ false,
        /* encrypted= */ null,
        /* routerToClient= */ null,
        /* reply= */ null,
        SymptomServerFacts.UNKNOWN);
  }

  /** Returns a copy with the result of probing the server. */
  public SymptomNetworkContext withProbeResult(@Nullable ServerProbeResult seen) {
    return new SymptomNetworkContext(
        director,
        router,
        client,
        onSameLink,
        blockingSysctl,
        serverIsLocal,
        encrypted,
        routerToClient,
        seen,
        servers);
  }

  /** Returns a copy with the current facts about the servers. */
  public SymptomNetworkContext withServers(SymptomServerFacts now) {
    return new SymptomNetworkContext(
        director,
        router,
        client,
        onSameLink,
        blockingSysctl,
        serverIsLocal,
        encrypted,
        routerToClient,
        reply,
        now);
  }

  /** Reads the routes from the kernel. */
  public static SymptomNetworkContext of(
      InetAddress server, @Nullable InetAddress client, @Nullable String closed) {
    try (var netlink = RtnetlinkClient.open()) {
      var routes = new VrfRouteLookup(netlink);
      Route there = routes.to(server).orElse(null);
      if (there == null || !there.forwards()) {
        boolean here = there != null && there.local();
        return new SymptomNetworkContext(
            /* director= */ null,
            /* router= */ null,
            client,
            /* onSameLink= */ false,
            closed,
            here,
            /* encrypted= */ null,
            /* routerToClient= */ null,
            /* reply= */ null,
            SymptomServerFacts.UNKNOWN);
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
        director = gatewayAddress(director, server, netlink.addresses());
      }
      InetAddress encrypted = encrypted(client, server);
      InetAddress exit =
          back != null && there.gateway() == null && back.outInterface() == there.outInterface()
              ? back.gateway()
              : null;
      return new SymptomNetworkContext(
          director,
          there.gateway(),
          client,
          neighbours,
          closed,
          false,
          encrypted,
          exit,
          null,
          SymptomServerFacts.UNKNOWN);
    } catch (SyscallException e) {
      return new SymptomNetworkContext(
          /* director= */ null,
          /* router= */ null,
          client,
          /* neighbours= */ false,
          closed); // the route rejects packets
    }
  }

  /**
   * Returns the address that a server should use as its gateway: a VIP in the network that it
   * shares with this director, or else the director's own address.
   */
  static InetAddress gatewayAddress(
      InetAddress localAddress, InetAddress server, List<InterfaceAddress> addresses) {
    int shared =
        addresses.stream()
            .filter(a -> a.address().equals(localAddress))
            .mapToInt(InterfaceAddress::prefixLength)
            .findFirst()
            .orElse(0);
    return shared == 0
        ? localAddress
        : addresses.stream()
            .filter(InterfaceAddress::movable)
            .map(InterfaceAddress::address)
            .filter(a -> sameNetwork(a, server, shared))
            .findFirst()
            .orElse(localAddress);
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

  /**
   * Returns the first of these addresses for which an IPsec policy requires encryption, or null if
   * there is none.
   */
  private static @Nullable InetAddress encrypted(@Nullable InetAddress... ends) {
    try (XfrmPolicyReader kernel = XfrmPolicyReader.open()) {
      if (kernel == null) {
        return null;
      }
      List<XfrmPolicy> policies = kernel.read();
      return Stream.of(ends)
          .filter(Objects::nonNull)
          .filter(
              end -> policies.stream().anyMatch(p -> p.demands() && p.destination().contains(end)))
          .findFirst()
          .orElse(null);
    } catch (SyscallException _) {
      return null; // Policies that cannot be read must not be named as a cause.
    }
  }
}
