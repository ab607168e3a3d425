package dev.sluice.sim.scenario;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.cluster.HostSpec;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Predicate;

/**
 * A simulated cluster whose directors run given configurations instead of generated ones. {@code
 * sluice simulate} builds it from the user's files, and scripted tests build their own. It becomes
 * part of a {@link ClusterLayout}.
 *
 * @param targets the services that get simulated clients
 * @param servers the real servers, which a {@link Fault} names by their index in this list
 * @param starts whether the daemons start at time 0; otherwise a test script starts them
 */
public record PreconfiguredCluster(
    List<HostSpec> hosts,
    List<Target> targets,
    List<InetAddress> servers,
    BgpTiming bgp,
    boolean starts) {
  public PreconfiguredCluster {
    hosts = List.copyOf(hosts);
    targets = List.copyOf(targets);
    servers = List.copyOf(servers);
  }

  /** A service, and the virtual address by which its clients are routed. */
  public record Target(InetAddress address, VirtualServer.Key service) {}

  List<InetAddress> addresses() {
    return targets.stream().map(Target::address).distinct().toList();
  }

  VirtualServer.Key serviceAt(InetAddress address) {
    return targets.stream()
        .filter(one -> one.address.equals(address))
        .findFirst()
        .orElseThrow()
        .service;
  }

  String siteOf(int director) {
    Site site = hosts.get(director).setup().configuration().site();
    return site == null ? "" : site.name();
  }

  boolean all(Predicate<Configuration> has) {
    return hosts.stream().allMatch(host -> has.test(host.setup().configuration()));
  }
}
