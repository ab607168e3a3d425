package dev.sluice.lab;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A test network in which several active directors announce the same VIP by BGP to one router,
 * which spreads the clients over them with ECMP. The router runs BIRD, and has no policy for
 * sluice's route classes, which say how strongly a route should be preferred. This class builds the
 * network and generates the directors' configurations for BIRD and FRR.
 *
 * <pre>
 * client ── router ──┬─ directors 192.0.2.11 …
 *         192.0.2.1  └─ servers   192.0.2.21 …
 * </pre>
 */
public final class EcmpTestNetwork {
  /** The IPv4 address that the directors announce. {@link #VIP6} is its IPv6 counterpart. */
  public static final String VIP = "198.51.100.10";

  public static final String VIP6 = "2001:db8:100::10";

  private static final Pattern NEXT_HOP =
      Pattern.compile("via (?:192\\.0\\.2\\.|2001:db8::)(\\d+)");

  /**
   * Caches the output of {@code announce-config} by command line, because it is the same on every
   * host.
   */
  private static final Map<String, String> ANNOUNCE_CONFIG_CACHE = new ConcurrentHashMap<>();

  private final Lab lab;
  private final Path launcher;
  private final int bfdMillis;
  private final VirtualSwitch inside;
  private final LabHost router;
  private final LabHost client;

  /**
   * Builds the network and starts its router, which accepts BGP sessions from the directors .11 to
   * .13.
   *
   * @param bfdMillis the interval between BFD packets; three lost packets count as a failure
   */
  public EcmpTestNetwork(Lab lab, Path launcher, int bfdMillis) {
    this.lab = lab;
    this.launcher = launcher;
    this.bfdMillis = bfdMillis;
    inside = lab.segment("inside");
    router = join("router", 1);
    VirtualSwitch outside = lab.segment("outside");
    outside.join(router, "eth1", "203.0.113.1/24");
    client = outside.join(lab.host("client"), "203.0.113.9/24");
    client.ip("route", "add", "default", "via", "203.0.113.1");
    router.sysctl("net.ipv4.ip_forward", "1");
    // Make the router hash the addresses, protocol and ports (field mask 55) itself. The hash that
    // a client's socket attaches to its packets may change.
    router.sysctl("net.ipv4.fib_multipath_hash_policy", "3");
    router.sysctl("net.ipv4.fib_multipath_hash_fields", "55");
    for (String device : List.of("all", "eth0")) {
      router.sysctl("net.ipv4.conf." + device + ".rp_filter", "0");
    }
    var configuration = new StringBuilder(routerFile(bfdMillis));
    for (int number = 11; number <= 13; number++) {
      configuration.append(sessionsWith(number));
    }
    LabProcess _ = new LabBirdDaemon(router).start(configuration.toString());
  }

  private static String routerFile(int bfdMillis) {
    return """
    log stderr all;
    router id 192.0.2.1;
    protocol device {}
    protocol kernel { merge paths on; ipv4 { export all; }; }
    protocol kernel { merge paths on; ipv6 { export all; }; }
    protocol bfd { interface "*" { interval %d ms; multiplier 3; }; }
    template bgp director { local as 65000; passive on; error wait time 1, 1; }
    """
        .formatted(bfdMillis);
  }

  private static String sessionsWith(int director) {
    return """
    protocol bgp from director {
      neighbor 192.0.2.%1$d as 65010; bfd on; ipv4 { import all; export none; };
    }
    protocol bgp from director {
      neighbor 2001:db8::%1$d as 65010; ipv6 { import all; export none; };
    }
    """
        .formatted(director);
  }

  /**
   * Adds a host to the segment of the directors and servers. {@code number} is the last part of its
   * IPv4 and IPv6 addresses.
   */
  public LabHost join(String name, int number) {
    LabHost host = inside.join(lab.host(name), "192.0.2." + number + "/24");
    host.ip("address", "add", "2001:db8::" + number + "/64", "dev", "eth0", "nodad");
    if (number != 1) {
      host.ip("route", "add", "default", "via", "192.0.2.1");
    }
    return host;
  }

  /** Returns the segment of the directors and servers. */
  public VirtualSwitch inside() {
    return inside;
  }

  public LabHost router() {
    return router;
  }

  /** Returns the client, which is on the router's outer segment. */
  public LabHost client() {
    return client;
  }

  /**
   * Returns a director's bird.conf: the output of {@code announce-config}, with its commented
   * example enabled.
   */
  public String birdConfiguration(LabHost director, int number) {
    return "log stderr all;\nrouter id 192.0.2.%d;\nprotocol device {}\n".formatted(number)
        + announceConfig(launcher, director, "#", "bird")
            .replace("100 ms", bfdMillis + " ms")
            .replace("bfd on;", "bfd on; connect delay time 1; error wait time 1, 1;")
        + """
        protocol bgp router6 {
          local as 65010; neighbor 2001:db8::1 as 65000;
          connect delay time 1; error wait time 1, 1;
          ipv6 { import none; export filter sluice_export; };
        }
        """;
  }

  /**
   * Returns a director's frr.conf: the output of {@code announce-config}, with its commented
   * example enabled.
   */
  public String frrConfiguration(LabHost director, int number) {
    return announceConfig(launcher, director, "!", "frr", "--as", "65010")
        + """
         exit-address-family
         bgp router-id 192.0.2.%d
         neighbor 192.0.2.1 timers connect 1
         neighbor 2001:db8::1 remote-as 65000
         neighbor 2001:db8::1 timers connect 1
         address-family ipv4 unicast
          no neighbor 2001:db8::1 activate
         exit-address-family
         address-family ipv6 unicast
          neighbor 2001:db8::1 activate
          neighbor 2001:db8::1 route-map OURS out
         exit-address-family
        """
            .formatted(number);
  }

  /**
   * Returns the output of {@code sluice announce-config}, with the comment marks removed from its
   * example.
   */
  static String announceConfig(Path launcher, LabHost on, String comment, String... words) {
    var command = new ArrayList<>(List.of(launcher.toString(), "announce-config"));
    command.addAll(List.of(words));
    String text =
        ANNOUNCE_CONFIG_CACHE.computeIfAbsent(
            String.join(" ", command), _ -> on.exec(command.toArray(String[]::new)));
    String[] parts = text.split("numbers:\n", 2);
    return parts[0] + "\n" + parts[1].replaceAll("(?m)^" + comment + " ?", "") + "\n";
  }

  /**
   * Returns the directors to which the router's kernel sends an address's packets, by the last part
   * of their addresses.
   */
  public Set<Integer> nextHops(String address) {
    String routes = router.ip(address.contains(":") ? "-6" : "-4", "route", "show", address);
    return NEXT_HOP
        .matcher(routes)
        .results()
        .map(hop -> Integer.valueOf(hop.group(1)))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Waits until these directors, and no others, get an address's packets. */
  public void awaitNextHops(String address, Integer... directors) {
    lab.await(
        "the router to send " + address + " to " + List.of(directors),
        () -> nextHops(address).equals(Set.of(directors)));
  }
}
