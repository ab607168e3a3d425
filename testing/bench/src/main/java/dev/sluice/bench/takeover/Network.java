package dev.sluice.bench.takeover;

import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.process.ThreadScheduling;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.channels.NetworkChannel;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The lab network of the takeover and pairwise benchmarks: a router, two directors and two servers,
 * in network namespaces on two segments. The clients are behind the router. With NAT, the servers
 * reply through a gateway address on the back segment, which moves with the VIP. The benchmark's
 * thread builds the network and cuts its links.
 *
 * <pre>
 * router (.1) -- front: lb1 (.11), lb2 (.12), web1 (.21), web2 (.22), VIP (.10)
 *                back:  the same four hosts, gateway (.1)
 * </pre>
 */
final class Network {
  private static final int BACKLOG = 4096;

  final Lab lab;
  final List<Family> families;
  final VirtualSwitch front;
  final VirtualSwitch back;
  final LabHost router;
  final List<LabHost> directors;
  final List<LabHost> servers;

  Network(Lab lab, List<Family> families) {
    this.lab = lab;
    this.families = families;
    lab.enableFairShare();
    front = lab.segment("front");
    back = lab.segment("back");
    router = forwarding(host("router"));
    front.join(router, Family.IPV4.withLength(Family.IPV4.front + 1));
    if (families.contains(Family.IPV6)) {
      router.ip("addr", "add", Family.IPV6.withLength(Family.IPV6.front + 1), "dev", "eth0");
    }
    directors = List.of(forwarding(joined("lb1", 11)), forwarding(joined("lb2", 12)));
    servers = List.of(server(1), server(2));
  }

  /** A host whose IPv6 addresses can be used at once. */
  LabHost host(String name) {
    LabHost host = lab.host(name);
    host.sysctl("net.ipv6.conf.default.accept_dad", "0");
    return host;
  }

  private static LabHost forwarding(LabHost host) {
    host.sysctl("net.ipv4.ip_forward", "1");
    host.sysctl("net.ipv6.conf.all.forwarding", "1");
    return host;
  }

  private LabHost joined(String name, int number) {
    LabHost host = host(name);
    front.join(host, "eth0", Family.IPV4.withLength(Family.IPV4.front + number));
    back.join(host, "eth1", Family.IPV4.withLength(Family.IPV4.back + number));
    for (Family family : families) {
      ip(
          host,
          family,
          """
          addr replace %s dev eth0
          addr replace %s dev eth1
          route add default via %s1
          """
              .formatted(
                  family.withLength(family.front + number),
                  family.withLength(family.back + number),
                  family.front));
    }
    return host;
  }

  private LabHost server(int number) {
    LabHost host = joined("web" + number, 20 + number);
    for (Family family : families) {
      ip(
          host,
          family,
          """
          rule add from %1$s table 7
          route add %1$s dev eth1 table 7
          route add default via %2$s dev eth1 table 7
          """
              .formatted(family.withLength(family.back + 0), family.gateway()));
    }
    return host;
  }

  /** Puts a VIP on the loopback of both servers, as direct routing and tunnels need. */
  void hideOnServers(Family family, String vip) {
    for (LabHost server : servers) {
      if (family == Family.IPV4) {
        server.hideVip(vip);
      } else {
        server.ip("addr", "add", vip, "dev", "lo");
      }
    }
  }

  /** Adds the clients' machine behind the router, and starts the thread of clients and servers. */
  TrafficLoop connectClients() {
    LabHost clients = host("clients");
    var loop = new TrafficLoop(() -> enter(clients));
    var line = new DelayLine(this, clients, loop);
    lab.onClose("the delay line", line::close);
    lab.onClose("the clients and servers", loop::close);
    return loop;
  }

  /**
   * Moves this thread into the clients' namespace, and raises its priority. Real clients run on
   * other hosts, so a starting daemon must not delay them.
   */
  static void enter(LabHost clients) {
    NetworkNamespace.enter(clients.namespaceFile());
    boolean _ =
        ThreadScheduling.isSafe()
            ? ThreadScheduling.roundRobin(1) && ThreadScheduling.prioritizeJvmThreads(1)
            : ThreadScheduling.lowestNice();
  }

  /** Opens a host's TCP listeners on all its addresses, and its UDP sockets. */
  static List<NetworkChannel> bind(
      LabHost host, Collection<Integer> tcpPorts, Collection<InetSocketAddress> udpAddresses) {
    try {
      return NetworkNamespace.in(
          host.namespaceFile(),
          () -> {
            List<NetworkChannel> sockets = new ArrayList<>();
            for (int port : tcpPorts) {
              sockets.add(ServerSocketChannel.open().bind(new InetSocketAddress(port), BACKLOG));
            }
            for (InetSocketAddress address : udpAddresses) {
              sockets.add(DatagramChannel.open().bind(address));
            }
            return sockets;
          });
    } catch (Exception e) {
      throw new IllegalStateException(host + " cannot open its server's sockets", e);
    }
  }

  /** Runs lines of ip(8). */
  static void ip(LabHost host, Family family, String lines) {
    List<String> command = List.of("ip", "-n", host.namespace(), family.option(), "-batch", "-");
    String _ = ExternalCommand.run(command, lines, Lab.AWAIT_TIMEOUT).orThrow();
  }

  /** Drops a director's frames, while it keeps its carrier. */
  void isolate(LabHost director) {
    front.isolate(director, "eth0");
    back.isolate(director, "eth1");
  }

  void readmit(LabHost director) {
    back.readmit(director, "eth1");
    front.readmit(director, "eth0");
  }

  void pullCables(LabHost director) {
    front.cut(director, "eth0");
    back.cut(director, "eth1");
  }

  void plugCables(LabHost director) {
    back.reconnect(director, "eth1");
    front.reconnect(director, "eth0");
  }
}
