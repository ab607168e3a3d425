package dev.sluice.lab;

import static dev.sluice.lab.Fabric.VIP;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Two sites of two directors and two servers each, which carry one address. All routers run BIRD in
 * one AS, so that the classes reach the edge.
 *
 * <pre>
 *                  ┌── north's router 10.1.0.1 ── directors .11 .12, servers .21 .22
 * client ── edge ──┤
 *                  └── south's router 10.2.0.1 ── the same
 * </pre>
 */
public final class TwoSites {
  private static final Pattern NEXT_HOP = Pattern.compile("via ([\\d.]+)");

  private final Lab lab;
  private final Path launcher;
  private final int bfdMillis;
  private final Segment backbone;
  private final Host edge;
  private final Host client;
  private final Place north;
  private final Place south;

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
    Segment outside = lab.segment("outside");
    edge = backbone.join(router("edge", 55), "192.0.2.9/24");
    outside.join(edge, "eth1", "203.0.113.1/24");
    client = outside.join(lab.host("client"), "203.0.113.9/24");
    client.ip("route", "add", "default", "via", "203.0.113.1");
    north = place("north", 1);
    south = place("south", 2);
    String site =
        "protocol bgp from session { neighbor 192.0.2.%d as 65000; direct; passive on; }\n";
    LabProcess _ =
        new Bird(edge).start(routerFile("192.0.2.9") + site.formatted(1) + site.formatted(2));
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
      place.directors.add(join(place, name + "-lb" + i, 10 + i));
      place.servers.add(join(place, name + "-web" + i, 20 + i).hideVip(VIP));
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
   * Gives each director a leg in the other site's segment: direct routing then does for a tunnel.
   */
  public void stretch() {
    for (Place place : both()) {
      Place other = other(place);
      for (int i = 1; i <= 2; i++) {
        Host director = place.directors.get(i - 1);
        other.segment.join(director, "eth1", other.address(110 + i) + "/24");
        // Its peers know it by the address in its own site.
        director.ip("route", "add", other.address(8) + "/29", "via", place.address(1));
      }
    }
  }

  /**
   * A director's file, without the blocks that name files of its own.
   *
   * @param lines of the block site
   * @param method by which the other site's servers are reached
   * @param check of each server
   */
  public String configuration(Place place, String lines, String method, String check) {
    var servers = new StringBuilder();
    for (Place of : both()) {
      for (int last = 21; last <= 22; last++) {
        String own =
            (of.equals(place) || method.equals("DR") ? "" : "lvs_method " + method + "\n") + check;
        servers.append("real_server %s 80 {\n%s}\n".formatted(of.address(last), own.indent(4)));
      }
    }
    return """
    site %s {
    %s}

    virtual_server %s 80 {
        delay_loop 1
        lb_algo maglev
        mh-port
        lb_kind DR
        protocol TCP
    %s}

    lvs_settings {
        sloppy_tcp 1
    }
    """
        .formatted(
            place.name,
            ("network " + place.address(0) + "/24\n" + lines).indent(4),
            VIP,
            servers.toString().indent(4));
  }

  /**
   * Starts a director with its BIRD; {@code configuration} gets the blocks announce and
   * connection_sync.
   */
  public Director start(Place place, int index, String configuration) {
    Host host = place.directors.get(index);
    var bird = new Bird(host);
    LabProcess _ =
        bird.start(
            "log stderr all;\nrouter id %s;\nprotocol device {}\n"
                    .formatted(place.address(11 + index))
                + Fabric.printed(launcher, host, "#", "bird")
                    .replace("192.0.2.1", place.address(1))
                    .replace("100 ms", bfdMillis + " ms")
                    .replace(
                        "bfd on;",
                        "bfd on; connect delay time 1; connect retry time 1; error wait time 1, 1;"));
    Path key = lab.folder("etc").resolve("sync.key");
    if (!key.toFile().exists()) {
      String _ = host.exec(launcher.toString(), "sync-key", key.toString());
    }
    String announce =
        "announce {\n virtual_ipaddress {\n %s\n}\n control_socket %s\n hold_up 1\n}\n"
            .formatted(VIP, bird.socket());
    String peers =
        ConfigBlocks.connectionSync(
            key, north.address(11), north.address(12), south.address(11), south.address(12));
    return Director.sluice(host, launcher, configuration + announce + peers).start();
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

  /** Silences a director; nobody sees a link go down. */
  public void powerOff(Place place, int index) {
    place.segment.isolate(place.directors.get(index));
    other(place).segment.isolate(place.directors.get(index), "eth1");
  }

  /** Ends {@link #powerOff(Place, int)}. */
  public void powerOn(Place place, int index) {
    other(place).segment.readmit(place.directors.get(index), "eth1");
    place.segment.readmit(place.directors.get(index));
  }

  /** Silences a site's router, so that the edge hears no last word from there. */
  public void cutOff(Place place) {
    backbone.isolate(place.router);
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

  private Place other(Place place) {
    return place.equals(north) ? south : north;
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
