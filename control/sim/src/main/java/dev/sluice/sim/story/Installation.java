package dev.sluice.sim.story;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.cluster.MachineSpec;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Predicate;

/**
 * Directors that bring their own configurations, in place of generated ones.
 *
 * @param targets the services that have clients
 * @param servers those that a {@link Fault} can name, by their position
 * @param starts whether the daemons start at time 0; else a script starts them
 */
public record Installation(
    List<MachineSpec> machines,
    List<Target> targets,
    List<InetAddress> servers,
    Bgp bgp,
    boolean starts) {
  public Installation {
    machines = List.copyOf(machines);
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
    Site site = machines.get(director).setup().configuration().site();
    return site == null ? "" : site.name();
  }

  boolean all(Predicate<Configuration> has) {
    return machines.stream().allMatch(machine -> has.test(machine.setup().configuration()));
  }
}
