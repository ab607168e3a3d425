package dev.sluice.sim.preview;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.MachineSpec;
import dev.sluice.sim.cluster.Physics;
import dev.sluice.sim.story.Bgp;
import dev.sluice.sim.story.Installation;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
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
 * What the files say there is. Machines go by their names: a director by that of its file, a server
 * by its address.
 *
 * @param servers the name of each
 * @param sites the machines of each
 * @param detectNanos how long a router takes to miss a director that has fallen silent
 */
public record Fabric(
    List<Director> directors,
    Map<InetAddress, String> servers,
    Map<String, Set<String>> sites,
    List<InetAddress> addresses,
    ClientPlan clients,
    long detectNanos) {

  /**
   * A director.
   *
   * @param site empty: its file names none
   * @param pools the virtual servers of its announced addresses
   */
  public record Director(
      DirectorFile file, String site, Announce announce, List<VirtualServer> pools, Delays delays) {
    public String name() {
      return file.name();
    }
  }

  /** Of the configuration of each director, by its name. */
  public static Fabric of(SequencedMap<String, Configuration> files, long detectNanos) {
    List<Director> directors = new ArrayList<>();
    Map<InetAddress, String> servers = new LinkedHashMap<>();
    Map<String, Set<String>> sites = new LinkedHashMap<>();
    Set<InetAddress> addresses = new LinkedHashSet<>();
    SequencedMap<String, Configuration> announcing = new LinkedHashMap<>();
    files.forEach((name, file) -> announcing.put(name, DirectorFile.announcedPart(file)));
    for (DirectorFile file : DirectorFile.of(announcing, Fabric::address)) {
      String name = file.name();
      Announce announce = Objects.requireNonNull(file.configuration().announce());
      List<VirtualServer> pools = pools(file, announce);
      Site own = file.configuration().site();
      String site = own == null ? "" : own.name();
      directors.add(
          new Director(
              file, site, announce, pools, Delays.of(file.configuration(), announce, pools)));
      announce.addresses().forEach(a -> addresses.add(a.address()));
      List<InetAddress> its = new ArrayList<>();
      for (VirtualServer pool : pools) {
        pool.realServers().forEach(server -> its.add(server.address()));
        VirtualServer.SorryServer sorry = pool.pool().sorryServer();
        if (sorry != null) {
          its.add(sorry.address());
        }
      }
      its.forEach(server -> servers.computeIfAbsent(server, Addresses::text));
      if (own != null) {
        Set<String> machines = sites.computeIfAbsent(site, _ -> new LinkedHashSet<>());
        machines.add(name);
        its.stream().filter(own.tiers()::owns).map(Addresses::text).forEach(machines::add);
      }
    }
    // A server that several sites call their own stands in none of them.
    for (String server : servers.values()) {
      if (sites.values().stream().filter(site -> site.contains(server)).count() > 1) {
        sites.values().forEach(site -> site.remove(server));
      }
    }

    return new Fabric(
        directors,
        servers,
        sites,
        List.copyOf(addresses),
        ClientPlan.of(directors.stream().map(Director::file).toList(), addresses),
        detectNanos);
  }

  /** The machines of the real servers with this {@code name}. */
  public Set<String> serversNamed(String name) {
    Set<String> all = new LinkedHashSet<>();
    directors.stream()
        .flatMap(director -> director.pools().stream())
        .flatMap(pool -> pool.realServers().stream())
        .filter(server -> name.equals(server.name()))
        .forEach(server -> all.add(Addresses.text(server.address())));
    return all;
  }

  /** The address of a director for its peers: a reserved one, which no server has. */
  private static InetAddress address(int director) {
    return InetAddress.ofLiteral("240.0." + (director + 1) / 256 + "." + (director + 1) % 256);
  }

  private static List<VirtualServer> pools(DirectorFile file, Announce announce) {
    Map<VirtualServer.Key, VirtualServer> pools = new LinkedHashMap<>();
    announce
        .addresses()
        .forEach(a -> file.pools(a.address()).forEach(pool -> pools.putIfAbsent(pool.key(), pool)));
    return List.copyOf(pools.values());
  }

  public List<String> directorNames() {
    return directors.stream().map(Director::name).toList();
  }

  /** The story of these faults; the seed draws the first round of each check, and BFD's timers. */
  public Story story(List<NamedFault> faults, long seed) {
    var given =
        new Installation(
            directors.stream().map(Fabric::machine).toList(),
            clients.targets(),
            List.copyOf(servers.keySet()),
            new Bgp(detectNanos, Delays.SESSION),
            true);
    return new Story(
        seed,
        Layout.of(given),
        Physics.EXACT,
        0,
        faults.stream().flatMap(fault -> fault.parts(this).stream()).toList());
  }

  private static MachineSpec machine(Director director) {
    DirectorFile file = director.file();
    return new MachineSpec(
        file.name(),
        file.setup(),
        List.of(file.address()),
        List.of("eth0"),
        _ -> new MachineSpec.Port("eth0", file.address()));
  }

  /** The time by which everything has come to rest after the last fault, with a margin. */
  public long longEnough(List<NamedFault> faults) {
    long last =
        faults.stream()
            .mapToLong(f -> f.until() == Time.NEVER ? f.from() : f.until())
            .max()
            .orElse(0);
    return (Math.ceilDiv(last + restsWithin(), Time.SECOND) + 1) * Time.SECOND;
  }

  /** The time within which everything has come to rest after any change. */
  long restsWithin() {
    return detectNanos
        + Delays.SESSION
        + directors.stream()
            .mapToLong(d -> d.delays.lease() + d.delays.checks() + d.delays.announcing())
            .max()
            .orElse(0);
  }
}
