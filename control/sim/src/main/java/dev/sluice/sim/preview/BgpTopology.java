package dev.sluice.sim.preview;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.HostSpec;
import dev.sluice.sim.cluster.SimulatedDelaysAndLoss;
import dev.sluice.sim.scenario.BgpTiming;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.PreconfiguredCluster;
import dev.sluice.sim.scenario.SimulationTime;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;

/**
 * The topology that {@code sluice simulate} derives from the files of directors that announce their
 * VIPs to routers by BGP. {@link #scenario} combines it with faults into a scenario that can be
 * run. A director is named after its file, and a server by its address.
 *
 * @param servers the name of each server, by address
 * @param sites the names of the directors and servers of each site (data center)
 * @param addresses the announced VIPs
 * @param detectNanos how long a router takes to detect that a director has gone silent
 */
public record BgpTopology(
    List<Director> directors,
    Map<InetAddress, String> servers,
    Map<String, Set<String>> sites,
    List<InetAddress> addresses,
    SimulatedClientPlan clients,
    long detectNanos) {

  /**
   * One director of the topology.
   *
   * @param site the name of its site, or empty if its file names none
   * @param pools the virtual servers of its announced addresses
   */
  public record Director(
      SimulatedDirectorConfig file,
      String site,
      Announce announce,
      List<VirtualServer> pools,
      ReactionTimeBounds delays) {
    public String name() {
      return file.name();
    }
  }

  /**
   * Derives the topology from the directors' configurations, which are keyed by the directors'
   * names.
   */
  public static BgpTopology of(SequencedMap<String, Configuration> files, long detectNanos) {
    List<Director> directors = new ArrayList<>();
    Map<InetAddress, String> servers = new LinkedHashMap<>();
    Map<String, Set<String>> sites = new LinkedHashMap<>();
    Set<InetAddress> addresses = new LinkedHashSet<>();
    SequencedMap<String, Configuration> announcing = new LinkedHashMap<>();
    files.forEach(
        (name, file) -> announcing.put(name, SimulatedDirectorConfig.announcedPart(file)));
    for (SimulatedDirectorConfig file :
        SimulatedDirectorConfig.of(announcing, BgpTopology::address)) {
      String name = file.name();
      Announce announce = Objects.requireNonNull(file.configuration().announce());
      List<VirtualServer> pools = pools(file, announce);
      Site own = file.configuration().site();
      String site = own == null ? "" : own.name();
      directors.add(
          new Director(
              file,
              site,
              announce,
              pools,
              ReactionTimeBounds.of(file.configuration(), announce, pools)));
      announce.addresses().forEach(a -> addresses.add(a.address()));
      List<InetAddress> serverAddresses = new ArrayList<>();
      for (VirtualServer pool : pools) {
        pool.realServers().forEach(server -> serverAddresses.add(server.address()));
        VirtualServer.SorryServer sorry = pool.pool().sorryServer();
        if (sorry != null) {
          serverAddresses.add(sorry.address());
        }
      }
      serverAddresses.forEach(server -> servers.computeIfAbsent(server, Addresses::text));
      if (own != null) {
        Set<String> hosts = sites.computeIfAbsent(site, _ -> new LinkedHashSet<>());
        hosts.add(name);
        serverAddresses.stream().filter(own.tiers()::owns).map(Addresses::text).forEach(hosts::add);
      }
    }
    // A server that several sites claim belongs to none of them.
    for (String server : servers.values()) {
      if (sites.values().stream().filter(site -> site.contains(server)).count() > 1) {
        sites.values().forEach(site -> site.remove(server));
      }
    }

    return new BgpTopology(
        directors,
        servers,
        sites,
        List.copyOf(addresses),
        SimulatedClientPlan.of(directors.stream().map(Director::file).toList(), addresses),
        detectNanos);
  }

  /** Returns the addresses of the real servers that have this {@code name} in the configuration. */
  public Set<String> serversNamed(String name) {
    Set<String> all = new LinkedHashSet<>();
    directors.stream()
        .flatMap(director -> director.pools().stream())
        .flatMap(pool -> pool.realServers().stream())
        .filter(server -> name.equals(server.name()))
        .forEach(server -> all.add(Addresses.text(server.address())));
    return all;
  }

  /**
   * Returns the address by which a director's peers know it. It is from the reserved range
   * 240.0.0.0/4, so that no server has it.
   */
  private static InetAddress address(int director) {
    return InetAddress.ofLiteral("240.0." + (director + 1) / 256 + "." + (director + 1) % 256);
  }

  private static List<VirtualServer> pools(SimulatedDirectorConfig file, Announce announce) {
    Map<VirtualServer.Key, VirtualServer> pools = new LinkedHashMap<>();
    announce
        .addresses()
        .forEach(a ->
            file.virtualServers(a.address()).forEach(pool -> pools.putIfAbsent(pool.key(), pool)));
    return List.copyOf(pools.values());
  }

  public List<String> directorNames() {
    return directors.stream().map(Director::name).toList();
  }

  /**
   * Returns the scenario with these faults. The seed determines when each check first runs, and
   * BFD's timers.
   */
  public FaultScenario scenario(List<CommandLineFault> faults, long seed) {
    var given =
        new PreconfiguredCluster(
            directors.stream().map(BgpTopology::hostSpec).toList(),
            clients.targets(),
            List.copyOf(servers.keySet()),
            new BgpTiming(detectNanos, ReactionTimeBounds.BGP_SESSION_SETUP_NANOS),
            true);
    return new FaultScenario(
        seed,
        ClusterLayout.of(given),
        SimulatedDelaysAndLoss.EXACT,
        0,
        faults.stream().flatMap(fault -> fault.parts(this).stream()).toList());
  }

  private static HostSpec hostSpec(Director director) {
    SimulatedDirectorConfig file = director.file();
    return new HostSpec(
        file.name(),
        file.setup(),
        List.of(file.address()),
        List.of("eth0"),
        _ -> new HostSpec.Port("eth0", file.address()));
  }

  /**
   * Returns how long a run must last so that the cluster settles after the last fault, with a
   * margin.
   */
  public long runDurationNanos(List<CommandLineFault> faults) {
    long last =
        faults.stream()
            .mapToLong(f -> f.until() == SimulationTime.NEVER ? f.from() : f.until())
            .max()
            .orElse(0);
    return (Math.ceilDiv(last + settleTimeNanos(), SimulationTime.SECOND) + 1)
        * SimulationTime.SECOND;
  }

  /** Returns the time within which the cluster settles after any change. */
  long settleTimeNanos() {
    return detectNanos
        + ReactionTimeBounds.BGP_SESSION_SETUP_NANOS
        + directors.stream()
            .mapToLong(d -> d.delays.lease() + d.delays.checks() + d.delays.announcing())
            .max()
            .orElse(0);
  }
}
