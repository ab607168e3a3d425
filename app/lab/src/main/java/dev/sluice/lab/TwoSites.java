package dev.sluice.lab;

import static dev.sluice.lab.Fabric.VIP;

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
 * Two sites of two directors and two servers each, as in docs/how-to/sites.md. All routers run BIRD
 * in one AS, so that the classes reach the edge.
 *
 * <pre>
 *                  ┌── north's router 10.1.0.1 ── directors .11 .12, servers .21 .22
 * client ── edge ──┤
 *                  └── south's router 10.2.0.1 ── the same
 * </pre>
 */
public final class TwoSites {
  /** The file that docs/how-to/sites.md begins with. */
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
  private final Segment backbone;
  private final Segment outside;
  private final Host edge;
  private final Host client;
  private final Place north;
  private final Place south;
  private final Map<Host, Director> directors = new LinkedHashMap<>();
  private final Map<Host, LabProcess> birds = new HashMap<>();

  /**
   * A site.
   *
   * @param number the second one of its addresses
   * @param directors these, and the servers, in the order of their addresses
   */
  public record Place(
      String name,
      int number,
      Segment segment,
      Host router,
      List<Host> directors,
      List<Host> servers) {
    /** The address with this last number. */
    public String address(int last) {
      return "10." + number + ".0." + last;
    }
  }

  /**
   * Builds the network and starts its routers.
   *
   * @param bfdMillis between BFD's packets; three lost ones are a failure
   */
  public TwoSites(Lab lab, Path launcher, int bfdMillis) {
    this.lab = lab;
    this.launcher = launcher;
    this.bfdMillis = bfdMillis;
    backbone = lab.segment("backbone");
    outside = lab.segment("outside");
    edge = backbone.join(router("edge", 55), "192.0.2.9/24");
    outside.join(edge, "eth1", "203.0.113.1/24");
    client = joinOutside("client", "203.0.113.9");
    north = place("north", 1);
    south = place("south", 2);
    String site =
        "protocol bgp from session { neighbor 192.0.2.%d as 65000; direct; passive on; }\n";
    LabProcess _ =
        new Bird(edge).start(routerFile("192.0.2.9") + site.formatted(1) + site.formatted(2));
  }

  /** Adds a host to the client's network, 203.0.113.0/24. */
  Host joinOutside(String name, String address) {
    Host host = outside.join(lab.host(name), address + "/24");
    host.ip("route", "add", "default", "via", "203.0.113.1");
    return host;
  }

  private Host router(String name, int hashFields) {
    Host router = lab.host(name);
    router.sysctl("net.ipv4.ip_forward", "1");
    router.sysctl("net.ipv4.fib_multipath_hash_policy", "3");
    router.sysctl("net.ipv4.fib_multipath_hash_fields", String.valueOf(hashFields));
    for (String device : List.of("all", "default")) {
      router.sysctl("net.ipv4.conf." + device + ".rp_filter", "0");
      router.sysctl("net.ipv4.conf." + device + ".send_redirects", "0");
    }
    return router;
  }

  private Place place(String name, int number) {
    // With the edge's hash, all that the edge sends here would go to one director.
    Host router = backbone.join(router(name, 49), "192.0.2." + number + "/24");
    var place =
        new Place(
            name, number, lab.segment(name + "-lan"), router, new ArrayList<>(), new ArrayList<>());
    place.segment.join(router, "eth1", place.address(1) + "/24");
    router.ip("route", "add", "default", "via", "192.0.2.9");
    edge.ip("route", "add", place.address(0) + "/24", "via", "192.0.2." + number);
    var file = new StringBuilder(routerFile("192.0.2." + number));
    file.append(
        "protocol bgp from session {\n neighbor 192.0.2.9 as 65000; direct;\n ipv4 { import none; export all; next hop self; };\n}\n");
    for (int i = 1; i <= 2; i++) {
      place.directors.add(join(place, name.substring(0, 1) + i, 10 + i));
      place.servers.add(join(place, name + "-web" + i, 20 + i).hideVip(VIP));
      TunnelEnd.start(place.servers.getLast());
      file.append(
          "protocol bgp from session { neighbor %s as 65010; passive on; }\n"
              .formatted(place.address(10 + i)));
    }
    LabProcess _ = new Bird(router).start(file.toString());
    return place;
  }

  private Host join(Place place, String name, int last) {
    Host host = place.segment.join(lab.host(name), place.address(last) + "/24");
    host.ip("route", "add", "default", "via", place.address(1));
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
   * Starts all directors with one cluster file, and their BIRDs if it announces. As they share this
   * machine's file system, the file gets paths for the key and for BIRD's socket.
   */
  public List<Director> start(String clusterFile) {
    Path socket = new Bird(north.directors.getFirst()).socket();
    String file =
        clusterFile
            .replace("cluster {\n", "cluster {\n  key " + key() + "\n")
            .replace(
                "announce {\n",
                "announce {\n  control_socket %s\n"
                    .formatted(socket.toString().replace("/n1-bird/", "/${_INSTANCE}-bird/")));
    for (Place place : both()) {
      for (Host host : place.directors) {
        if (clusterFile.contains("announce {")) {
          startBird(place, host);
        }
        directors.put(host, Director.sluice(host, launcher, file).start());
      }
    }
    return List.copyOf(directors.values());
  }

  /** The key of connection sync. */
  Path key() {
    Path key = lab.folder("etc").resolve("sync.key");
    if (!key.toFile().exists()) {
      String _ = client.exec(launcher.toString(), "sync-key", key.toString());
    }
    return key;
  }

  /** Starts a director's BIRD, with what {@code announce-config} prints. */
  void startBird(Place place, Host director) {
    String file =
        "log stderr all;\nrouter id %s;\nprotocol device {}\n"
                .formatted(place.address(11 + place.directors.indexOf(director)))
            + Fabric.printed(launcher, director, "#", "bird")
                .replace("192.0.2.1", place.address(1))
                .replace("100 ms", bfdMillis + " ms")
                .replace(
                    "bfd on;",
                    "bfd on; connect delay time 1; connect retry time 1; error wait time 1, 1;");
    birds.put(director, new Bird(director).start(file));
  }

  /** Whether a director shares connections both ways with so many others. */
  public static boolean inStep(Director director, int others) {
    return director.ask("status").get("peers").items().stream()
            .filter(peer ->
                peer.get("taking").get("state").text().equals("in_step")
                    && peer.get("giving").get("state").text().equals("in_step"))
            .count()
        == others;
  }

  /** Silences a site's router, so that the edge hears no last word from there. */
  public void cutOff(Place place) {
    backbone.isolate(place.router);
  }

  /** Ends {@link #cutOff}. */
  void reconnect(Place place) {
    backbone.readmit(place.router);
  }

  /**
   * Silences all machines of a site; nobody sees a link go down.
   *
   * @return when it fell silent, by {@link System#nanoTime}
   */
  long powerOff(Place place) {
    cutOff(place);
    long dark = System.nanoTime();
    place.servers.forEach(place.segment::isolate);
    place.directors.forEach(place.segment::isolate);
    return dark;
  }

  /** Ends {@link #powerOff}: the directors start without addresses, plane or connections. */
  void boot(Place place) {
    for (Host host : place.directors) {
      Duration _ = Objects.requireNonNull(directors.get(host)).process().terminate(Lab.PATIENCE);
      Optional.ofNullable(birds.get(host)).ifPresent(LabProcess::kill);
    }
    reconnect(place);
    place.servers.forEach(place.segment::readmit);
    for (Host host : place.directors) {
      place.segment.readmit(host);
      if (birds.containsKey(host)) {
        startBird(place, host);
      }
      Objects.requireNonNull(directors.get(host)).start();
    }
  }

  /** The sites that the edge's kernel sends clients to. */
  public List<Place> carrying() {
    List<String> hops = nextHops(edge);
    return both().stream().filter(place -> hops.contains("192.0.2." + place.number)).toList();
  }

  /** The addresses that a router's kernel sends clients to. */
  public static List<String> nextHops(Host router) {
    return NEXT_HOP
        .matcher(router.ip("route", "show", VIP))
        .results()
        .map(hop -> hop.group(1))
        .toList();
  }

  /** Whether all four directors get clients. */
  public boolean allCarry() {
    return carrying().size() == 2
        && both().stream().allMatch(place -> nextHops(place.router).size() == 2);
  }

  /** North and south. */
  public List<Place> both() {
    return List.of(north, south);
  }

  /** The first site. */
  public Place north() {
    return north;
  }

  /** The second site. */
  public Place south() {
    return south;
  }

  /** The router between client and sites. */
  public Host edge() {
    return edge;
  }

  /** The client. */
  public Host client() {
    return client;
  }
}
