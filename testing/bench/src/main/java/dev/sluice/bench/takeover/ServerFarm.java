package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.TunnelEnd;
import dev.sluice.bench.takeover.Features.Method;
import dev.sluice.lab.LabHost;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Sets up, starts and kills the four {@link Server}s of the pairwise test. The ids 1 and 2 are the
 * hosts web1 and web2. The ids 3 and 4 run on the directors, for services whose directors are also
 * real servers. The test's thread calls the class.
 */
final class ServerFarm {
  private final List<Service> services;
  private final List<LabHost> hosts;
  private final List<Server> programs = new ArrayList<>();

  /** Prepares the machines as the manual says, and starts all servers. */
  ServerFarm(Network network, TrafficLoop loop, List<Service> services, Path checkout) {
    this.services = services;
    hosts = Stream.concat(network.servers.stream(), network.directors.stream()).toList();
    List<Service> direct =
        services.stream()
            .filter(service -> service.features().method().isDirect() && !service.isOnDirectors())
            .toList();
    for (Family family : Family.values()) {
      vips(direct, family).forEach(vip -> network.hideOnServers(family, vip));
    }
    if (direct.stream().anyMatch(service -> service.features().method() == Method.TUNNEL)) {
      network.servers.forEach(server -> TunnelEnd.at(server, checkout));
    }
    for (LabHost director : network.directors) {
      // Its UDP server starts before the daemon has put the VIP on the loopback.
      director.sysctl("net.ipv4.ip_nonlocal_bind", "1");
      director.sysctl("net.ipv6.ip_nonlocal_bind", "1");
    }
    for (int id = 1; id <= hosts.size(); id++) {
      dropRefusals(id);
      programs.add(new Server(loop, id));
      start(id);
    }
  }

  /** Does what {@code sluice realserver add --drop-refusals} does, for all services at once. */
  private void dropRefusals(int id) {
    var rules =
        new StringBuilder(
            """
            add table inet refusals
            add chain inet refusals out { type filter hook output priority 0; }
            """);
    for (Service service : servicesOf(id)) {
      if (service.features().method().isDirect()) {
        String ip = service.features().family() == Family.IPV4 ? "ip" : "ip6";
        for (int port : service.allPorts()) {
          rules.append("add rule inet refusals out %s saddr %s".formatted(ip, service.vip()));
          rules.append(" tcp sport " + port + " tcp flags & rst == rst tcp sequence 0 drop\n");
        }
      }
    }
    hosts.get(id - 1).exec("nft", rules.toString());
  }

  private List<Service> servicesOf(int id) {
    return services.stream().filter(each -> each.isOnDirectors() == isOnDirector(id)).toList();
  }

  private static List<String> vips(List<Service> services, Family family) {
    return services.stream()
        .filter(service -> service.features().family() == family)
        .map(Service::vip)
        .distinct()
        .toList();
  }

  /** The number in the answers of a service's first or second server: 1 and 2, or 3 and 4. */
  static int idOf(int number, boolean onDirector) {
    return onDirector ? number + 2 : number;
  }

  static boolean isOnDirector(int id) {
    return id > 2;
  }

  void start(int id) {
    Set<Integer> tcpPorts = new TreeSet<>();
    List<InetSocketAddress> udpAddresses = new ArrayList<>();
    for (Service service : servicesOf(id)) {
      // Services over UDP that have no port of their own are checked over TCP.
      tcpPorts.addAll(service.allPorts());
      if (service.isUdp()) {
        var own = InetAddress.ofLiteral(service.server(isOnDirector(id) ? id - 2 : id));
        for (int port : service.ports()) {
          udpAddresses.add(new InetSocketAddress(own, port));
          if (service.features().method().isDirect()) {
            udpAddresses.add(service.address(port));
          }
        }
      }
    }
    programs.get(id - 1).serve(Network.bind(hosts.get(id - 1), tcpPorts, udpAddresses));
  }

  /** See {@link Server#kill}. */
  void kill(int id, boolean abort) {
    programs.get(id - 1).kill(abort);
  }
}
