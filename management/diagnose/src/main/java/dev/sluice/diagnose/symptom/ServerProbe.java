package dev.sluice.diagnose.symptom;

import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.diagnose.firewall.ClosedChain;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.firewall.FirewallRules;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.VrfRoutes;
import dev.sluice.linux.socket.TcpListeners;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Probes servers whose clients get no answer, to find the cause as far as this machine can see it.
 * Takes up to four seconds.
 */
public final class ServerProbe {
  /** Of the probe's SYN. A server that drops its refusals lets the one of this SYN pass. */
  public static final int SYN_SEQUENCE = 1;

  private static final System.Logger LOG = System.getLogger(ServerProbe.class.getName());

  /** The time for all connections to servers' own addresses. */
  private static final long OWN_ADDRESS_MILLIS = 500;

  /** The time for each that is left after that: they are on this link. */
  private static final long LEAST_MILLIS = 10;

  private ServerProbe() {}

  /**
   * A server of a service.
   *
   * @param port the server's port
   * @param direct whether it gets its packets by direct routing
   * @param tunnel through which it gets its packets; null if it has none
   */
  public record Asked(
      InetAddress server,
      int port,
      InetAddress vip,
      int servicePort,
      boolean direct,
      @Nullable Tunnel tunnel) {
    /** A server that is not behind a tunnel. */
    public Asked(InetAddress server, int port, InetAddress vip, int servicePort, boolean direct) {
      this(server, port, vip, servicePort, direct, null);
    }
  }

  /**
   * Probes the servers, and returns a result for each.
   *
   * @param vips the addresses of all services, which no probe is sent from
   */
  public static Map<Asked, ProbeResult> at(Collection<Asked> servers, Set<InetAddress> vips) {
    return at(servers, vips, true);
  }

  /** The same; without {@code watch}, it does not wait for the servers' answers to clients. */
  static Map<Asked, ProbeResult> at(
      Collection<Asked> servers, Set<InetAddress> vips, boolean watch) {
    Map<Asked, ProbeResult> replies = new HashMap<>();
    List<ConnectionProbe.Question> questions = new ArrayList<>();
    try (var netlink = RouteNetlink.open()) {
      Map<Integer, Link> links = new HashMap<>();
      netlink.links().forEach(link -> links.put(link.index(), link));
      List<Neighbour> neighbours = netlink.neighbours();
      var routes = new VrfRoutes(netlink);
      var sources = new ProbeSource(netlink.addresses(), vips);
      for (Asked a : servers) {
        replies.put(a, ProbeResult.Elsewhere.UNSEEN);
        Route route = LinkProbe.route(routes, a.server);
        if (route != null && route.local()) {
          replies.put(a, here(a));
        } else if (a.direct) {
          var direct = new LinkProbe.Direct(a.server, a.vip);
          LoopProbe.Question way = LinkProbe.question(direct, route, links, neighbours, sources);
          if (way != null) {
            questions.add(new ConnectionProbe.Question(a, way, a.servicePort));
          }
        } else {
          replies.put(a, new ProbeResult.Elsewhere(ClosedChain.read("forward", a.port)));
        }
      }
      for (boolean ipv4 : new boolean[] {true, false}) {
        List<ConnectionProbe.Question> ofFamily =
            questions.stream()
                .filter(q -> q.about().vip() instanceof Inet4Address == ipv4)
                .toList();
        if (!ofFamily.isEmpty()) {
          replies.putAll(ConnectionProbe.ask(ofFamily, ipv4, watch));
        }
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe servers: {0}", e.getMessage());
    }
    List<Asked> tunnelled = servers.stream().filter(a -> a.tunnel != null).toList();
    if (!tunnelled.isEmpty()) {
      refusingInTunnels(tunnelled, vips).forEach(a -> replies.put(a, ProbeResult.Direct.REFUSES));
    }
    // A program that is dead refuses, too: only the server's own address tells the two apart.
    List<Asked> refusing =
        servers.stream().filter(a -> replies.get(a) == ProbeResult.Direct.REFUSES).toList();
    listening(refusing).forEach(a -> replies.put(a, ProbeResult.Direct.OWN_ADDRESS_ONLY));
    return replies;
  }

  /**
   * The servers behind tunnels that refuse the VIP. Silence proves nothing there, because a
   * firewall on the way may admit only the clients.
   */
  private static List<Asked> refusingInTunnels(Collection<Asked> servers, Set<InetAddress> vips) {
    Map<TunnelProbe.Target, Asked> targets = new HashMap<>();
    for (Asked a : servers) {
      if (a.tunnel != null && a.servicePort != 0 && a.server.getClass() == a.vip.getClass()) {
        targets.put(
            new TunnelProbe.Target(a.server, a.tunnel, new InetSocketAddress(a.vip, a.servicePort)),
            a);
      }
    }
    try {
      Map<TunnelProbe.Target, ProbeResult.Direct> results =
          TunnelProbe.probe(targets.keySet(), vips);
      targets.keySet().removeIf(target -> results.get(target) != ProbeResult.Direct.REFUSES);
      return List.copyOf(targets.values());
    } catch (IOException | SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe through tunnels: {0}", e.getMessage());
      return List.of();
    }
  }

  /** Those that take a connection to the service's port at their own address. */
  static List<Asked> listening(List<Asked> servers) {
    List<Asked> found = new ArrayList<>();
    long end = System.nanoTime() + OWN_ADDRESS_MILLIS * 1_000_000L;
    for (Asked a : servers) {
      // Each has just answered, so only a firewall makes this wait.
      long left = (end - System.nanoTime()) / 1_000_000L;
      try (var socket = new Socket(Proxy.NO_PROXY)) {
        socket.connect(
            new InetSocketAddress(a.server, a.servicePort), (int) Math.max(left, LEAST_MILLIS));
        found.add(a);
      } catch (IOException e) {
        LOG.log(System.Logger.Level.DEBUG, "no connection to {0}: {1}", a.server, e.getMessage());
      }
    }
    return found;
  }

  private static ProbeResult here(Asked a) {
    FirewallRule diverted =
        FirewallRules.read().stream()
            .filter(rule -> rule.diverts(a.server, a.port))
            .findFirst()
            .orElse(null);
    List<ClosedChain> closed =
        diverted == null
            ? ClosedChain.read("input", a.port)
            : ClosedChain.read("forward", diverted.receiverPort(a.port));
    return new ProbeResult.Here(listens(a), closed, diverted);
  }

  private static boolean listens(Asked a) {
    try {
      return TcpListeners.read().listens(a.server, a.port);
    } catch (IOException e) {
      return true; // without the answer no advice to start a program that may run
    }
  }
}
