package dev.sluice.sim.scenario;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The shape of a simulated cluster: how clients reach the directors, how many directors there are,
 * and which features their configurations use. It also defines the addresses of the directors, VIPs
 * and servers. Generated directors are named a, b, c and so on, and a has the highest VRRP
 * priority.
 *
 * @param given the directors' own configurations, or null if {@link ScenarioConfigGenerator}
 *     generates them from the options
 */
public record ClusterLayout(
    Kind kind, int directors, Set<Option> options, @Nullable PreconfiguredCluster given) {
  /**
   * The service to which operators apply shared runtime overrides. No client uses it, so those
   * changes do not affect the other invariants.
   */
  public static final VirtualServer.Key MANAGED =
      new VirtualServer.Key(InetAddress.ofLiteral("203.0.113.1"), 8080, Protocol.TCP);

  private static final List<InetAddress> VRRP_ADDRESSES = addresses("10.1.0.100", "10.1.0.101");
  private static final List<InetAddress> ANNOUNCED = addresses("198.51.100.10");
  private static final List<InetAddress> SERVERS = addresses("10.1.0.21", "10.1.0.22", "10.1.0.23");
  private static final List<InetAddress> SITE_SERVERS =
      addresses("10.1.0.21", "10.2.0.21", "10.1.0.22", "10.2.0.22");

  private static final List<InetAddress> VRRP_ADDRESSES_6 = addresses("fd00:1::100", "fd00:1::101");
  private static final List<InetAddress> ANNOUNCED_6 = addresses("2001:db8::10");
  private static final List<InetAddress> SERVERS_6 =
      addresses("fd00:1::21", "fd00:1::22", "fd00:1::23");
  private static final List<InetAddress> SITE_SERVERS_6 =
      addresses("fd00:1::21", "fd00:2::21", "fd00:1::22", "fd00:2::22");

  /** How clients reach a director. */
  public enum Kind {
    VRRP,
    /** All directors announce the same address to routers. */
    ANNOUNCE,
    /** Like {@link #ANNOUNCE}, with the directors alternately in the sites north and south. */
    SITES
  }

  /** A feature that the generated configurations use. */
  public enum Option {
    CONNECTION_SYNC,
    /** Two VRRP instances in a sync group, which move together. */
    SYNC_GROUP,
    /** Two VRRP instances with opposite priorities, so that they have different masters. */
    CROSSED,
    NOPREEMPT,
    /**
     * Enables {@code sloppy_tcp} and the scheduler {@code maglev}. Without this option, the
     * scheduler is {@code rr}.
     */
    SLOPPY_TCP,
    /**
     * Together with {@link #SLOPPY_TCP}, makes connection sync skip the connections whose servers
     * {@code maglev} can recompute.
     */
    SCHEDULE_ICMP,
    FAST_FAILOVER,
    VIRTUAL_MAC,
    UNICAST,
    /** VRRP version 3 with an advert interval of 0.4 s. */
    FAST_ADVERTS,
    INHIBIT_ON_FAILURE,
    TRACK_QUORUM,
    /** Enables {@code share_changes}, and adds the service {@link #MANAGED}. */
    SHARE_CHANGES,
    /** Enables {@code ha_suspend} and {@code alpha}, so a backup has no server in its table. */
    HA_SUSPEND,
    /**
     * A cloud provider moves one more address, which follows the first instance. No client uses it.
     */
    FLOATING_ADDRESS,
    /**
     * The first instance, or the {@code announce} block, carries the addresses of Kubernetes
     * Services.
     */
    KUBERNETES,
    /**
     * With {@link Kind#SITES}, a site also uses the other site's servers as soon as one of its own
     * is down.
     */
    EAGER_BORROWING,
    /** With {@link Kind#VRRP}, all directors are in the site north, to which DNS sends clients. */
    SITE_BY_DNS,
    /** Directors, clients and servers use IPv6. */
    IPV6,
    UDP,
    /** With {@link Kind#VRRP}, the services use NAT, and the VIP is the servers' gateway. */
    NAT,
    /** With {@link Kind#VRRP}, the services use full NAT, and the VIP is the local address. */
    FULL_NAT,
    /** A check is retried three times, a second apart. */
    RETRIES,
    ALPHA,
    PERSISTENCE,
    /** Adds a sorry server, which never fails and is not among {@link #servers}. */
    SORRY_SERVER,
    /** Sets {@code drain_idle 4}, which is shorter than the pauses of idle connections. */
    SHORT_DRAIN_IDLE,
    /** Servers come and go without a reload. */
    DISCOVERY,
    QUORUM_OF_TWO,
    /** With {@link Kind#SITES}, a site is short of servers as soon as one of its two is down. */
    SITE_QUORUM_OF_TWO,

    /** The file has a {@code cluster} block, and server N runs on the host of director N. */
    SERVERS_ON_DIRECTORS,
    /** The file has a {@code cluster} block, and new clients come many times a second. */
    CLUSTER,
    REDISPATCH,
    /**
     * Together with {@link #CONNECTION_SYNC}, a filter drops the sync records, the datagrams that
     * report new connections.
     */
    NO_RECORDS,

    /** All directors have the same priority, as in a cluster that tracks a program. */
    EQUAL_PRIORITIES,
    /** The directors forward with the kernel's IPVS. */
    IPVS,
    /** Together with {@link #IPVS}, every second director forwards with eBPF. */
    MIXED_PLANES
  }

  public ClusterLayout {
    Set<Option> ordered = EnumSet.noneOf(Option.class);
    ordered.addAll(options);
    options = Collections.unmodifiableSet(ordered);
  }

  /** Creates a layout whose configurations are generated. */
  public ClusterLayout(Kind kind, int directors, Set<Option> options) {
    this(kind, directors, options, null);
  }

  /**
   * Returns the layout for given configurations. Its only option is {@link Option#CONNECTION_SYNC},
   * if all configurations have that.
   */
  public static ClusterLayout of(PreconfiguredCluster given) {
    Kind kind =
        !given.all(file -> file.vrrpInstances().isEmpty())
            ? Kind.VRRP
            : given.all(file -> file.site() == null) ? Kind.ANNOUNCE : Kind.SITES;
    boolean syncs = given.all(file -> file.connectionSync() != null);
    return new ClusterLayout(
        kind, given.hosts().size(), syncs ? Set.of(Option.CONNECTION_SYNC) : Set.of(), given);
  }

  /** Returns a layout whose configurations are generated with these options. */
  public static ClusterLayout of(Kind kind, int directors, Option... options) {
    return new ClusterLayout(kind, directors, Set.of(options));
  }

  private static List<InetAddress> addresses(String... literals) {
    return Stream.of(literals).map(InetAddress::ofLiteral).toList();
  }

  public boolean has(Option option) {
    return options.contains(option);
  }

  boolean hasClusterBlock() {
    return has(Option.SERVERS_ON_DIRECTORS) || has(Option.CLUSTER);
  }

  /** Returns whether a director forwards with the kernel's IPVS. */
  public boolean usesIpvs(int director) {
    return has(Option.IPVS) && !(has(Option.MIXED_PLANES) && director % 2 == 1);
  }

  public boolean usesVrrp() {
    return kind == Kind.VRRP;
  }

  /** Returns the name of a generated director: a, b, c and so on. */
  public static String name(int director) {
    return String.valueOf((char) ('a' + director));
  }

  /** Returns the site of a generated director in a layout of the kind {@link Kind#SITES}. */
  public static String site(int director) {
    return director % 2 == 0 ? "north" : "south";
  }

  /** Returns the site of a director in this layout, or an empty string if it has none. */
  public String siteOf(int director) {
    if (given != null) {
      return given.siteOf(director);
    }
    return kind == Kind.SITES ? site(director) : has(Option.SITE_BY_DNS) ? site(0) : "";
  }

  /** Returns a director's own address. */
  public InetAddress address(int director) {
    if (given != null) {
      return given.hosts().get(director).addresses().getFirst();
    }
    int network = kind == Kind.SITES ? 1 + director % 2 : 1;
    return host(network, director + 1);
  }

  InetAddress host(int network, int number) {
    return InetAddress.ofLiteral(
        has(Option.IPV6) ? "fd00:" + network + "::" + number : "10." + network + ".0." + number);
  }

  /** Returns the VIPs that have clients. */
  public List<InetAddress> virtualAddresses() {
    if (given != null) {
      return given.addresses();
    }
    return usesVrrp()
        ? (has(Option.IPV6) ? VRRP_ADDRESSES_6 : VRRP_ADDRESSES)
            .subList(0, has(Option.SYNC_GROUP) || has(Option.CROSSED) ? 2 : 1)
        : has(Option.IPV6) ? ANNOUNCED_6 : ANNOUNCED;
  }

  /** Returns the service that clients use at a VIP. */
  public VirtualServer.Key serviceAt(InetAddress address) {
    return given != null
        ? given.serviceAt(address)
        : new VirtualServer.Key(address, 80, protocol());
  }

  /** Returns the service that {@link Fault.Kind#SERVICE_ADDED} adds. */
  public VirtualServer.Key addedService() {
    return new VirtualServer.Key(virtualAddresses().getLast(), 443, protocol());
  }

  Protocol protocol() {
    return has(Option.UDP) ? Protocol.UDP : Protocol.TCP;
  }

  /** Returns the key of the TCP service on port 80 of an address. */
  public static VirtualServer.Key service(InetAddress address) {
    return new VirtualServer.Key(address, 80, Protocol.TCP);
  }

  /** Returns the address and port by which commands name a server of {@link #MANAGED}. */
  public static String managed(InetAddress server) {
    return Addresses.endpoint(server, MANAGED.port());
  }

  /** Returns the addresses of the real servers. */
  public List<InetAddress> servers() {
    if (given != null) {
      return given.servers();
    }
    if (has(Option.SERVERS_ON_DIRECTORS)) {
      return IntStream.range(0, directors).mapToObj(this::address).toList();
    }
    if (has(Option.IPV6)) {
      return kind == Kind.SITES ? SITE_SERVERS_6 : SERVERS_6;
    }
    return kind == Kind.SITES ? SITE_SERVERS : SERVERS;
  }

  public long advertNanos() {
    return has(Option.FAST_ADVERTS) ? 400 * SimulationTime.MILLI : SimulationTime.SECOND;
  }

  public BgpTiming bgp() {
    return given == null ? BgpTiming.DEFAULT : given.bgp();
  }

  @Override
  public String toString() {
    return (directors + " directors, " + kind + " " + options).toLowerCase(Locale.ROOT);
  }
}
