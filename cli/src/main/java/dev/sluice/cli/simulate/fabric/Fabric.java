package dev.sluice.cli.simulate.fabric;

import dev.sluice.cli.CommandException;
import dev.sluice.config.model.Announce;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.RealServer;
import dev.sluice.config.model.VirtualServer;
import dev.sluice.core.simulation.AnnouncedServices;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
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
record Fabric(
    List<Director> directors,
    Map<InetAddress, String> servers,
    Map<String, Set<String>> sites,
    List<InetAddress> addresses,
    long detectNanos) {

  /**
   * A director.
   *
   * @param site empty: its file names none
   */
  record Director(String name, String site, AnnouncedServices services, Delays delays) {
    Announce announce() {
      return services.settings();
    }
  }

  /** Of the configuration of each director, by its name. */
  static Fabric of(SequencedMap<String, Configuration> files, long detectNanos) {
    List<Director> directors = new ArrayList<>();
    Map<InetAddress, String> servers = new LinkedHashMap<>();
    Map<String, Set<String>> sites = new LinkedHashMap<>();
    Set<InetAddress> addresses = new LinkedHashSet<>();
    files.forEach((name, file) -> {
      var services = new AnnouncedServices(file);
      String site = "";
      directors.add(new Director(name, site, services, Delays.of(services)));
      services.settings().addresses().forEach(a -> addresses.add(a.address()));
      place(sites, site, name);
      for (VirtualServer pool : services.pools()) {
        for (RealServer server : pool.realServers()) {
          place(sites, "", servers.computeIfAbsent(server.address(), Addresses::text));
        }
        VirtualServer.SorryServer sorry = pool.pool().sorryServer();
        if (sorry != null) {
          servers.computeIfAbsent(sorry.address(), Addresses::text);
        }
      }
    });
    for (String name : files.keySet()) {
      if (servers.containsValue(name) || sites.containsKey(name)) {
        throw CommandException.usage(
            "simulate: "
                + name
                + " is the name of a file, and of a site or a server: rename the file");
      }
    }
    return new Fabric(directors, servers, sites, List.copyOf(addresses), detectNanos);
  }

  private static void place(Map<String, Set<String>> sites, String site, String machine) {
    if (!site.isEmpty()) {
      sites.computeIfAbsent(site, _ -> new LinkedHashSet<>()).add(machine);
    }
  }

  List<String> directorNames() {
    return directors.stream().map(Director::name).toList();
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
