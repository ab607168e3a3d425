package dev.sluice.announce.router;

import dev.sluice.announce.RouteClass;

/**
 * Generates the BIRD or FRR configuration that exports sluice's announced VIPs, for {@code sluice
 * announce-config}.
 *
 * <p>The configuration matches the devices of the {@link RouteClass}es and names no address, so it
 * stays the same whatever is announced. The class becomes the route's metric. That stops at the
 * neighboring AS, so each class but up also gets a community of its own, and the classes drain and
 * last get GRACEFUL_SHUTDOWN (RFC 8326). BIRD and FRR are given the same origin and metric;
 * otherwise routers would not spread clients over directors of both kinds.
 */
public final class RoutingDaemonConfigGenerator {
  /** A private AS number (RFC 6996). The community's other half is 8000 plus the class's MED. */
  private static final int COMMUNITY_AS = 65534;

  private static final int COMMUNITY_BASE = 8000;

  /**
   * How the AS path grows from one class to the next. Only routers in another AS accept the result.
   *
   * @param as the number of the directors' autonomous system
   * @param step how many more times each class repeats that number than the class before it
   */
  public record Prepending(long as, int step) {
    public static final Prepending NONE = new Prepending(0, 0);

    private int count(RouteClass routeClass) {
      return step * routeClass.metric() / RouteClass.BACKUP.metric();
    }
  }

  private RoutingDaemonConfigGenerator() {}

  /**
   * Returns the metric of a type 2 external route. It is offset, because FRR replaces a metric of 0
   * by its default of 20.
   */
  private static int ospfMetric(RouteClass routeClass) {
    return routeClass.metric() + 20;
  }

  /** Returns the configuration for BIRD 2, with an example BGP session in a comment. */
  public static String bird(Prepending prepending) {
    return birdFilter(prepending)
        + """
        # A session for each router, with your addresses and numbers:
        #
        # protocol bfd { interface "*" { interval 100 ms; multiplier 3; }; }
        # protocol bgp router1 {
        #   local as 65010;
        #   neighbor 192.0.2.1 as 65000;
        #   bfd on;
        #   graceful restart off;
        #   ipv4 { import none; export filter sluice_export; };
        # }
        """;
  }

  /** Returns the configuration for BIRD 2, with an example OSPF instance in a comment. */
  public static String birdOspf() {
    return birdFilter(Prepending.NONE)
        + """
        # OSPF for each address family, with your interfaces and area numbers:
        #
        # protocol bfd { interface "*" { interval 100 ms; multiplier 3; }; }
        # protocol ospf v2 ospf4 {
        #   ipv4 { import none; export filter sluice_export; };
        #   area 0 { interface "eth0" { bfd on; }; };
        # }
        # protocol ospf v3 ospf6 {
        #   ipv6 { import none; export filter sluice_export; };
        #   area 0 { interface "eth0" { bfd on; }; };
        # }
        """;
  }

  /** Returns the configuration for FRR with OSPF. */
  public static String frrOspf() {
    var entries = new StringBuilder();
    for (RouteClass routeClass : RouteClass.values()) {
      entries.append(
          """
          route-map SLUICE-OSPF permit %d
           match interface %s
           set metric %d
          exit
          """
              .formatted(routeClass.metric() + 10, routeClass.device(), ospfMetric(routeClass)));
    }
    return """
    ! The addresses that sluice announces. For frr.conf, which needs an 'ospf router-id' and an
    ! 'ospf6 router-id': FRR might choose an announced address, which the other directors have, too.
    ! If it has 'redistribute connected' already, this one replaces it: add what that
    ! lets out to the route-map SLUICE-OSPF.
    %s!
    router ospf
     redistribute connected route-map SLUICE-OSPF
    exit
    router ospf6
     redistribute connected route-map SLUICE-OSPF
    exit
    !
    ! Each interface to a router, with your names and area numbers:
    !
    ! interface eth0
    !  ip ospf area 0
    !  ip ospf bfd
    !  ipv6 ospf6 area 0
    !  ipv6 ospf6 bfd
    """
        .formatted(entries);
  }

  private static String birdFilter(Prepending prepending) {
    var rules = new StringBuilder();
    for (RouteClass routeClass : RouteClass.values()) {
      rules.append(
          "  if ifname = \"%s\" then { bgp_med = %d; ospf_metric2 = %d; %saccept; }\n"
              .formatted(
                  routeClass.device(),
                  routeClass.metric(),
                  ospfMetric(routeClass),
                  (routeClass.wantsClients() ? "" : "bgp_community.add((65535, 0)); ")
                      + (routeClass == RouteClass.UP
                          ? ""
                          : "bgp_community.add((%d, %d)); "
                              .formatted(COMMUNITY_AS, COMMUNITY_BASE + routeClass.metric()))
                      + "bgp_path.prepend(%d); "
                          .formatted(prepending.as())
                          .repeat(prepending.count(routeClass))));
    }
    return """
    # The addresses that sluice announces. For bird.conf, above BGP and OSPF;
    # it needs 'protocol device {}', which most files have, and a 'router id':
    # BIRD might choose an announced address, which the other directors have, too.
    # The filter lets nothing else out: add what your sessions export today.
    protocol direct sluice {
      ipv4;
      ipv6;
      interface "sluice-*";
    }

    filter sluice_export {
      if source != RTS_DEVICE then reject;
    %s  reject;
    }

    """
        .formatted(rules);
  }

  /**
   * Returns the configuration for FRR with BGP.
   *
   * @param as the number of the directors' autonomous system
   */
  public static String frr(long as, Prepending prepending) {
    var entries = new StringBuilder();
    for (RouteClass routeClass : RouteClass.values()) {
      entries.append(
          """
          route-map SLUICE permit %d
           match interface %s
           set origin igp
           set metric %d
          %sexit
          """
              .formatted(
                  routeClass.metric() + 10,
                  routeClass.device(),
                  routeClass.metric(),
                  frrMarks(routeClass, prepending)));
    }
    return """
    ! The addresses that sluice announces. For frr.conf, which needs a 'bgp router-id':
    ! FRR might choose an announced address, which the other directors have, too.
    ! If it has 'redistribute connected' already, this one replaces it: add what that
    ! lets out to the route-map SLUICE.
    %s!
    router bgp %d
     address-family ipv4 unicast
      redistribute connected route-map SLUICE
     exit-address-family
     address-family ipv6 unicast
      redistribute connected route-map SLUICE
     exit-address-family
    exit
    !
    ! A session for each router, with your addresses and numbers:
    !
    ! route-map NOTHING deny 10
    ! route-map OURS permit 10
    ! router bgp %d
    !  bgp graceful-restart-disable
    !  neighbor 192.0.2.1 remote-as 65000
    !  neighbor 192.0.2.1 bfd
    !  address-family ipv4 unicast
    !   neighbor 192.0.2.1 route-map NOTHING in
    !   neighbor 192.0.2.1 route-map OURS out
    """
        .formatted(entries, as, as);
  }

  private static String frrMarks(RouteClass routeClass, Prepending prepending) {
    if (routeClass == RouteClass.UP) {
      return "";
    }
    String path = (" " + prepending.as()).repeat(prepending.count(routeClass));
    return " set community %d:%d%s\n%s"
        .formatted(
            COMMUNITY_AS,
            COMMUNITY_BASE + routeClass.metric(),
            routeClass.wantsClients() ? "" : " graceful-shutdown",
            path.isEmpty() ? "" : " set as-path prepend" + path + "\n");
  }
}
