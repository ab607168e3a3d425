package dev.sluice.bench.takeover;

import dev.sluice.lab.Command;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.Segment;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.process.RealTime;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.channels.NetworkChannel;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Two directors and two servers on two segments, and a router. NAT's servers answer through a
 * gateway on the back segment, which moves with the VIP.
 *
 * <pre>
 * router (.1) -- front: lb1 (.11), lb2 (.12), web1 (.21), web2 (.22), VIP (.10)
 *                back:  the same four machines, gateway (.1)
 * </pre>
 */
final class Network {
  private static final int BACKLOG = 4096;

  final Lab lab;
  final List<Family> families;
  final Segment front;
  final Segment back;
  final Host router;
  final List<Host> directors;
  final List<Host> servers;

  Network(Lab lab, List<Family> families) {
    this.lab = lab;
    this.families = families;
    lab.shareMachine();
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
  Host host(String name) {
    Host host = lab.host(name);
    host.sysctl("net.ipv6.conf.default.accept_dad", "0");
    return host;
  }

  private static Host forwarding(Host host) {
    host.sysctl("net.ipv4.ip_forward", "1");
    host.sysctl("net.ipv6.conf.all.forwarding", "1");
    return host;
  }

  private Host joined(String name, int number) {
    Host host = host(name);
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

  private Host server(int number) {
    Host host = joined("web" + number, 20 + number);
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
    for (Host server : servers) {
      if (family == Family.IPV4) {
        server.hideVip(vip);
      } else {
        server.ip("addr", "add", vip, "dev", "lo");
      }
    }
  }

  /** Adds the clients' machine behind the router, and starts the thread of clients and servers. */
  Loop connectClients() {
    Host clients = host("clients");
    var loop = new Loop(() -> enter(clients));
    var line = new DelayLine(this, clients, loop);
    lab.onClose("the delay line", line::close);
    lab.onClose("the clients and servers", loop::close);
    return loop;
  }

  /** Clients are other machines, so a daemon that starts must not hold them up. */
  private static void enter(Host clients) {
    NetworkNamespace.enter(clients.namespaceFile());
    boolean _ =
        RealTime.isSafe()
            ? RealTime.roundRobin(1) && RealTime.hastenPauses(1)
            : RealTime.lowestNice();
  }

  /** Opens a host's TCP listeners on all its addresses, and its UDP sockets. */
  static List<NetworkChannel> bind(
      Host host, Collection<Integer> tcpPorts, Collection<InetSocketAddress> udpAddresses) {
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
  static void ip(Host host, Family family, String lines) {
    List<String> command = List.of("ip", "-n", host.namespace(), family.option(), "-batch", "-");
    String _ = Command.run(command, lines, Lab.PATIENCE).orThrow();
  }

  /** Drops a director's frames, while it keeps its carrier. */
  void isolate(Host director) {
    front.isolate(director, "eth0");
    back.isolate(director, "eth1");
  }

  void readmit(Host director) {
    back.readmit(director, "eth1");
    front.readmit(director, "eth0");
  }

  void pullCables(Host director) {
    front.cut(director, "eth0");
    back.cut(director, "eth1");
  }

  void plugCables(Host director) {
    back.mend(director, "eth1");
    front.mend(director, "eth0");
  }
}
