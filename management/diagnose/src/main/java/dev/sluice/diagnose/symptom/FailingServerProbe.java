package dev.sluice.diagnose.symptom;

import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.firewall.Firewall;
import dev.sluice.diagnose.firewall.Firewall.Diversion;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.VrfRouteLookup;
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
 * Probes real servers whose clients get no answer, to find the cause as far as this host can see
 * it. The test depends on how a server is reached:
 *
 * <ul>
 *   <li>A server with direct routing gets a SYN to the VIP from {@link DirectRoutingSynProbe}, and
 *       a server behind a tunnel gets one from {@link TunnelProbe}.
 *   <li>For a server on this host, the listening sockets and the firewall are inspected.
 *   <li>For other servers, only this host's forward chains are inspected.
 * </ul>
 *
 * <p>A call blocks for several seconds. {@code ServerProbeScheduler} runs it on a background
 * thread, and {@link VipAcceptanceProber} uses it as well.
 */
public final class FailingServerProbe {
  /**
   * The sequence number of the probe's SYN. A server that is set up to drop its TCP resets lets the
   * reset for this SYN pass.
   */
  public static final int SYN_SEQUENCE = 1;

  private static final System.Logger LOG = System.getLogger(FailingServerProbe.class.getName());

  /** The total time allowed for all test connections to the servers' own addresses. */
  private static final long OWN_ADDRESS_MILLIS = 500;

  /**
   * The minimum timeout of each connection, once the total time is used up. It is enough because
   * the servers are on this link.
   */
  private static final long MIN_CONNECT_MILLIS = 10;

  private FailingServerProbe() {}

  /**
   * A real server to probe, and its service.
   *
   * @param port the server's port
   * @param direct whether the server gets its packets by direct routing
   * @param tunnel the tunnel through which the server gets its packets, or null if it has none
   */
  public record Target(
      InetAddress server,
      int port,
      InetAddress vip,
      int servicePort,
      boolean direct,
      @Nullable Tunnel tunnel) {
    /** Creates the target for a server that is not behind a tunnel. */
    public Target(InetAddress server, int port, InetAddress vip, int servicePort, boolean direct) {
      this(server, port, vip, servicePort, direct, null);
    }
  }

  /**
   * Probes the servers, and returns a result for each.
   *
   * @param vips the addresses of all services, which no probe is sent from
   */
  public static Map<Target, ServerProbeResult> probe(
      Collection<Target> servers, Set<InetAddress> vips) {
    return probe(servers, vips, true);
  }

  /**
   * Probes the servers, and returns a result for each.
   *
   * @param watch whether to wait for the servers' replies to clients, too
   */
  static Map<Target, ServerProbeResult> probe(
      Collection<Target> servers, Set<InetAddress> vips, boolean watch) {
    Map<Target, ServerProbeResult> replies = new HashMap<>();
    List<DirectRoutingSynProbe.Request> requests = new ArrayList<>();
    try (var netlink = RtnetlinkClient.open()) {
      Map<Integer, Link> links = new HashMap<>();
      netlink.links().forEach(link -> links.put(link.index(), link));
      List<Neighbour> neighbours = netlink.neighbours();
      var routes = new VrfRouteLookup(netlink);
      var sources = new ProbeSourceSelector(netlink.addresses(), vips);
      for (Target a : servers) {
        replies.put(a, ServerProbeResult.RemoteServer.NOT_PROBED);
        Route route = LinkFaultProbe.route(routes, a.server);
        if (route != null && route.local()) {
          replies.put(a, inspectLocalServer(a));
        } else if (a.direct) {
          var direct = new LinkFaultProbe.DirectServer(a.server, a.vip);
          ForwardingLoopProbe.FramePath path =
              LinkFaultProbe.framePath(direct, route, links, neighbours, sources);
          if (path != null) {
            requests.add(new DirectRoutingSynProbe.Request(a, path, a.servicePort));
          }
        } else {
          replies.put(
              a,
              new ServerProbeResult.RemoteServer(
                  DroppingChain.ofEncrypted(Firewall.read(), a.server, a.port)));
        }
      }
      for (boolean ipv4 : new boolean[] {true, false}) {
        List<DirectRoutingSynProbe.Request> ofFamily =
            requests.stream()
                .filter(q -> q.target().vip() instanceof Inet4Address == ipv4)
                .toList();
        if (!ofFamily.isEmpty()) {
          replies.putAll(DirectRoutingSynProbe.probe(ofFamily, ipv4, watch));
        }
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe servers: {0}", e.getMessage());
    }
    List<Target> tunnelled = servers.stream().filter(a -> a.tunnel != null).toList();
    if (!tunnelled.isEmpty()) {
      refusingInTunnels(tunnelled, vips)
          .forEach(a -> replies.put(a, ServerProbeResult.Direct.REFUSES));
    }
    // A server whose program is not running refuses, too. Only a connection to the server's own
    // address distinguishes the two cases.
    List<Target> refusing =
        servers.stream().filter(a -> replies.get(a) == ServerProbeResult.Direct.REFUSES).toList();
    listening(refusing).forEach(a -> replies.put(a, ServerProbeResult.Direct.OWN_ADDRESS_ONLY));
    return replies;
  }

  /**
   * Returns the servers behind tunnels that refuse connections to the VIP. Silence proves nothing
   * there, because a firewall on the way may admit only the clients.
   */
  private static List<Target> refusingInTunnels(Collection<Target> servers, Set<InetAddress> vips) {
    Map<TunnelProbe.Target, Target> targets = new HashMap<>();
    for (Target a : servers) {
      if (a.tunnel != null && a.servicePort != 0 && a.server.getClass() == a.vip.getClass()) {
        targets.put(
            new TunnelProbe.Target(a.server, a.tunnel, new InetSocketAddress(a.vip, a.servicePort)),
            a);
      }
    }
    try {
      Map<TunnelProbe.Target, ServerProbeResult.Direct> results =
          TunnelProbe.probe(targets.keySet(), vips);
      targets.keySet().removeIf(target -> results.get(target) != ServerProbeResult.Direct.REFUSES);
      return List.copyOf(targets.values());
    } catch (IOException | SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe through tunnels: {0}", e.getMessage());
      return List.of();
    }
  }

  /** Returns the servers that accept a connection to the service's port at their own address. */
  static List<Target> listening(List<Target> servers) {
    List<Target> found = new ArrayList<>();
    long end = System.nanoTime() + OWN_ADDRESS_MILLIS * 1_000_000L;
    for (Target a : servers) {
      // Each of these servers has just replied, so the connection can only hang if a firewall drops
      // it.
      long left = (end - System.nanoTime()) / 1_000_000L;
      try (var socket = new Socket(Proxy.NO_PROXY)) {
        socket.connect(
            new InetSocketAddress(a.server, a.servicePort),
            (int) Math.max(left, MIN_CONNECT_MILLIS));
        found.add(a);
      } catch (IOException e) {
        LOG.log(System.Logger.Level.DEBUG, "no connection to {0}: {1}", a.server, e.getMessage());
      }
    }
    return found;
  }

  private static ServerProbeResult inspectLocalServer(Target a) {
    Firewall firewall = Firewall.read();
    Diversion diverted = firewall.diversion(a.server, a.port).orElse(null);
    List<DroppingChain> closed = DroppingChain.ofLocalServer(firewall, a.server, a.port, diverted);
    return new ServerProbeResult.LocalServer(listens(a), closed, diverted);
  }

  private static boolean listens(Target a) {
    try {
      return TcpListeners.read().listens(a.server, a.port);
    } catch (IOException e) {
      return true; // if unknown, do not advise starting a program that may be running
    }
  }
}
