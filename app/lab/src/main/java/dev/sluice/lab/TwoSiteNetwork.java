package dev.sluice.lab;

import static dev.sluice.lab.EcmpTestNetwork.VIP;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A test network of two data centers (sites), each with a router, two directors and two servers, as
 * in docs/how-to/sites.md. {@link SitesDemo} and the scenario tests use it to start the directors,
 * to cut off or power off a site, and to see where the routers send clients.
 *
 * <p>All routers run BIRD in one autonomous system, so that sluice's route classes, which say how
 * strongly a route is preferred, reach the edge router.
 *
 * <pre>
 *                  ┌── north's router 10.1.0.1 ── directors .11 .12, servers .21 .22
 * client ── edge ──┤
 *                  └── south's router 10.2.0.1 ── the same
 * </pre>
 */
public final class TwoSiteNetwork {
  /**
   * The configuration of the first example in docs/how-to/sites.md, in which both sites announce
   * the same address.
   */
  public static final String ANYCAST =
      """
      cluster {
        director n1 10.1.0.11 site north
        director n2 10.1.0.12 site north
        director s1 10.2.0.11 site south
        director s2 10.2.0.12 site south
      }
      announce {
        virtual_ipaddress {
          198.51.100.10
        }
      }
      virtual_server 198.51.100.10 80 {
        real_server 10.1.0.21 80 { }
        real_server 10.1.0.22 80 { }
        real_server 10.2.0.21 80 { }
        real_server 10.2.0.22 80 { }
      }
      """;

  private static final Pattern NEXT_HOP = Pattern.compile("via ([\\d.]+)");

  private final Lab lab;
  private final Path launcher;
  private final int bfdMillis;
  private final VirtualSwitch backbone;
  private final VirtualSwitch outside;
  private final LabHost edge;
  private final LabHost client;
  private final SiteNetwork north;
  private final SiteNetwork south;
  private final Map<LabHost, LabDirector> directors = new LinkedHashMap<>();
  private final Map<LabHost, LabProcess> birds = new HashMap<>();

  /**
   * The network and the hosts of one site.
   *
   * @param number the second octet of the site's addresses
   * @param directors the directors, which like the servers are in the order of their addresses
   */
  public record SiteNetwork(
      String name,
      int number,
      VirtualSwitch segment,
      LabHost router,
      List<LabHost> directors,
      List<LabHost> servers) {
    /** Returns the address in this site's network that has the given last octet. */
    public String address(int last) {
      return "10." + number + ".0." + last;
    }
  }

  /**
   * Builds the network and starts its routers.
   *
   * @param bfdMillis the interval between BFD packets; three lost packets count as a failure
   */
  public TwoSiteNetwork(Lab lab, Path launcher, int bfdMillis) {
    this.lab = lab;
    this.launcher = launcher;
    this.bfdMillis = bfdMillis;
    backbone = lab.segment("backbone");
    outside = lab.segment("outside");
    edge = backbone.join(router("edge", 55), "192.0.2.9/24");
    outside.join(edge, "eth1", "203.0.113.1/24");
    client = joinOutside("client", "203.0.113.9");
    north = buildSite("north", 1);
    south = buildSite("south", 2);
    String site =
        "protocol bgp from session { neighbor 192.0.2.%d as 65000; direct; passive on; }\n";
    LabProcess _ =
        new LabBirdDaemon(edge)
            .start(routerFile("192.0.2.9") + site.formatted(1) + site.formatted(2));
  }

  /** Adds a host to the client's network, 203.0.113.0/24. */
  LabHost joinOutside(String name, String address) {
    LabHost host = outside.join(lab.host(name), address + "/24");
    host.ip("route", "add", "default", "via", "203.0.113.1");
    return host;
  }

  /**
   * Creates a router that hashes the given fields for ECMP. {@code hashFields} is the bit mask of
   * the sysctl fib_multipath_hash_fields: 55 selects both addresses, the protocol and both ports,
   * and 49 the source address and both ports.
   */
  private LabHost router(String name, int hashFields) {
    LabHost router = lab.host(name);
    router.sysctl("net.ipv4.ip_forward", "1");
    router.sysctl("net.ipv4.fib_multipath_hash_policy", "3");
    router.sysctl("net.ipv4.fib_multipath_hash_fields", String.valueOf(hashFields));
    for (String device : List.of("all", "default")) {
      router.sysctl("net.ipv4.conf." + device + ".rp_filter", "0");
      router.sysctl("net.ipv4.conf." + device + ".send_redirects", "0");
    }
    return router;
  }

  private SiteNetwork buildSite(String name, int number) {
    // Hash other fields than the edge router does. With the same hash, all flows that the edge
    // sends here would go to one director.
    LabHost router = backbone.join(router(name, 49), "192.0.2." + number + "/24");
    var site =
        new SiteNetwork(
            name, number, lab.segment(name + "-lan"), router, new ArrayList<>(), new ArrayList<>());
    site.segment.join(router, "eth1", site.address(1) + "/24");
    router.ip("route", "add", "default", "via", "192.0.2.9");
    edge.ip("route", "add", site.address(0) + "/24", "via", "192.0.2." + number);
    var file = new StringBuilder(routerFile("192.0.2." + number));
    file.append(
        "protocol bgp from session {\n neighbor 192.0.2.9 as 65000; direct;\n ipv4 { import none; export all; next hop self; };\n}\n");
    for (int i = 1; i <= 2; i++) {
      site.directors.add(join(site, name.substring(0, 1) + i, 10 + i));
      site.servers.add(join(site, name + "-web" + i, 20 + i).hideVip(VIP));
      IpipTunnelEndpoint.start(site.servers.getLast());
      file.append(
          "protocol bgp from session { neighbor %s as 65010; passive on; }\n"
              .formatted(site.address(10 + i)));
    }
    LabProcess _ = new LabBirdDaemon(router).start(file.toString());
    return site;
  }

  private LabHost join(SiteNetwork site, String name, int last) {
    LabHost host = site.segment.join(lab.host(name), site.address(last) + "/24");
    host.ip("route", "add", "default", "via", site.address(1));
    return host;
  }

  private String routerFile(String id) {
    return """
    log stderr all;
    router id %s;
    protocol device {}
    protocol kernel { merge paths on; ipv4 { export all; }; }
    protocol bfd { interface "*" { interval %d ms; multiplier 3; }; }
    template bgp session {
      local as 65000; bfd on; connect delay time 1; connect retry time 1; error wait time 1, 1;
      ipv4 { import all; export none; };
    }
    """
        .formatted(id, bfdMillis);
  }

  /**
   * Starts all directors with the same cluster file, and a BIRD for each if the file has an
   * announce block. The directors share one file system, so paths for the key and for each BIRD's
   * socket are inserted into the file.
   */
  public List<LabDirector> start(String clusterFile) {
    return start(clusterFile, Map.of());
  }

  /** Does the same, but starts some directors with the launchers of other builds. */
  public List<LabDirector> start(String clusterFile, Map<LabHost, Path> otherBuilds) {
    Path socket = new LabBirdDaemon(north.directors.getFirst()).socket();
    String file =
        clusterFile
            .replace("cluster {\n", "cluster {\n  key " + key() + "\n")
            .replace(
                "announce {\n",
                "announce {\n  control_socket %s\n"
                    .formatted(socket.toString().replace("/n1-bird/", "/${_INSTANCE}-bird/")));
    for (SiteNetwork site : both()) {
      for (LabHost host : site.directors) {
        if (clusterFile.contains("announce {")) {
          startBird(site, host);
        }
        Path build = otherBuilds.getOrDefault(host, launcher);
        directors.put(host, LabDirector.sluice(host, build, file).start());
      }
    }
    return List.copyOf(directors.values());
  }

  /** Returns the path of the key for connection sync, and creates the key on first use. */
  Path key() {
    Path key = lab.folder("etc").resolve("sync.key");
    if (!key.toFile().exists()) {
      String _ = client.exec(launcher.toString(), "sync-key", key.toString());
    }
    return key;
  }

  /** Starts a director's BIRD, with the configuration that {@code announce-config} prints. */
  void startBird(SiteNetwork site, LabHost director) {
    String file =
        "log stderr all;\nrouter id %s;\nprotocol device {}\n"
                .formatted(site.address(11 + site.directors.indexOf(director)))
            + EcmpTestNetwork.announceConfig(launcher, director, "#", "bird")
                .replace("192.0.2.1", site.address(1))
                .replace("100 ms", bfdMillis + " ms")
                .replace(
                    "bfd on;",
                    "bfd on; connect delay time 1; connect retry time 1; error wait time 1, 1;");
    birds.put(director, new LabBirdDaemon(director).start(file));
  }

  /** Returns whether a director is in sync, in both directions, with exactly this many peers. */
  public static boolean isInSync(LabDirector director, int others) {
    return director.query("status").get("peers").items().stream()
            .filter(peer ->
                peer.get("taking").get("state").text().equals("in_step")
                    && peer.get("giving").get("state").text().equals("in_step"))
            .count()
        == others;
  }

  /**
   * Drops all frames of a site's router, so that the edge router gets no route withdrawal and must
   * detect the failure itself.
   */
  public void cutOff(SiteNetwork site) {
    backbone.isolate(site.router);
  }

  /** Undoes {@link #cutOff}. */
  void reconnect(SiteNetwork site) {
    backbone.readmit(site.router);
  }

  /**
   * Imitates a power loss by dropping all frames of a site's hosts. No link goes down.
   *
   * @return the time at which the site's router was cut off, on the scale of {@link
   *     System#nanoTime}
   */
  long powerOff(SiteNetwork site) {
    cutOff(site);
    long cutOffNanos = System.nanoTime();
    site.servers.forEach(site.segment::isolate);
    site.directors.forEach(site.segment::isolate);
    return cutOffNanos;
  }

  /**
   * Undoes {@link #powerOff}. The directors restart without addresses, data plane or connections,
   * as after a boot.
   */
  void boot(SiteNetwork site) {
    for (LabHost host : site.directors) {
      Duration _ =
          Objects.requireNonNull(directors.get(host)).process().terminate(Lab.AWAIT_TIMEOUT);
      Optional.ofNullable(birds.get(host)).ifPresent(LabProcess::kill);
    }
    reconnect(site);
    site.servers.forEach(site.segment::readmit);
    for (LabHost host : site.directors) {
      site.segment.readmit(host);
      if (birds.containsKey(host)) {
        startBird(site, host);
      }
      Objects.requireNonNull(directors.get(host)).start();
    }
  }

  /** Returns the sites to which the edge router's kernel sends clients. */
  public List<SiteNetwork> sitesGettingClients() {
    List<String> hops = nextHops(edge);
    return both().stream().filter(site -> hops.contains("192.0.2." + site.number)).toList();
  }

  /** Returns the next hops of the VIP in a router's kernel. */
  public static List<String> nextHops(LabHost router) {
    return NEXT_HOP
        .matcher(router.ip("route", "show", VIP))
        .results()
        .map(hop -> hop.group(1))
        .toList();
  }

  /** Returns whether the routers send clients to all four directors. */
  public boolean allDirectorsGetClients() {
    return sitesGettingClients().size() == 2
        && both().stream().allMatch(site -> nextHops(site.router).size() == 2);
  }

  /** Returns both sites, north first. */
  public List<SiteNetwork> both() {
    return List.of(north, south);
  }

  public SiteNetwork north() {
    return north;
  }

  public SiteNetwork south() {
    return south;
  }

  /** Returns the router between the client and the sites. */
  public LabHost edge() {
    return edge;
  }

  public LabHost client() {
    return client;
  }
}
