package dev.sluice.sim.story;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's shape. Generated directors are named a, b, c …; a has the highest priority.
 *
 * @param given null: {@link Configurations} generates the files from the options
 */
public record Layout(Kind kind, int directors, Set<Option> options, @Nullable Installation given) {
  /** The service that operators change. No client uses it, so the other invariants hold as ever. */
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

  /** How clients find a director. */
  public enum Kind {
    VRRP,
    /** All directors announce one address to routers. */
    ANNOUNCE,
    /** The same, with the directors in the sites north and south in turn. */
    SITES
  }

  /** What the configurations have. */
  public enum Option {
    CONNECTION_SYNC,
    /** Two instances that move together. */
    SYNC_GROUP,
    /** Two instances with opposite priorities. */
    CROSSED,
    NOPREEMPT,
    /** With {@code maglev}; else the scheduler is {@code rr}. */
    SLOPPY_TCP,
    /** Beside {@link #SLOPPY_TCP}: sync skips the connections that {@code maglev} finds again. */
    SCHEDULE_ICMP,
    FAST_FAILOVER,
    VIRTUAL_MAC,
    UNICAST,
    /** VRRP version 3 with 0.4 s. */
    FAST_ADVERTS,
    INHIBIT_ON_FAILURE,
    TRACK_QUORUM,
    /** Also adds the service {@link #MANAGED}. */
    SHARE_CHANGES,
    /** With {@code alpha}, so a backup has no server in its table. */
    HA_SUSPEND,
    /** A provider moves one more address, which follows the first instance. No client uses it. */
    FLOATING_ADDRESS,
    /** The first instance, or {@code announce}, carries the Services of a cluster. */
    KUBERNETES,
    /** Of {@link Kind#SITES}: a site borrows as soon as one of its own servers is down. */
    EAGER_BORROWING,
    /** Of {@link Kind#VRRP}: all directors are the site north, which name servers choose. */
    SITE_BY_DNS,
    /** Of directors, clients and servers. */
    IPV6,
    UDP,
    /** Of {@link Kind#VRRP}: the virtual address is the servers' gateway. */
    NAT,
    /** Of {@link Kind#VRRP}: the virtual address is the local address. */
    FULL_NAT,
    /** A check is retried three times, a second apart. */
    RETRIES,
    ALPHA,
    PERSISTENCE,
    /** One that never fails, and is not among {@link #servers}. */
    SORRY_SERVER,
    /** {@code drain_idle 4}, which connections outlast. */
    SHORT_DRAIN_IDLE,
    /** Servers come and go without a reload. */
    DISCOVERY,
    QUORUM_OF_TWO,
    REDISPATCH,
    /** Beside {@link #CONNECTION_SYNC}: a filter drops the records of new connections. */
    NO_RECORDS
  }

  public Layout {
    Set<Option> ordered = EnumSet.noneOf(Option.class);
    ordered.addAll(options);
    options = Collections.unmodifiableSet(ordered);
  }

  /** With generated files. */
  public Layout(Kind kind, int directors, Set<Option> options) {
    this(kind, directors, options, null);
  }

  /**
   * With given files. Of the options, it has only {@link Option#CONNECTION_SYNC} if they all do.
   */
  public static Layout of(Installation given) {
    Kind kind =
        !given.all(file -> file.vrrpInstances().isEmpty())
            ? Kind.VRRP
            : given.all(file -> file.site() == null) ? Kind.ANNOUNCE : Kind.SITES;
    boolean syncs = given.all(file -> file.connectionSync() != null);
    return new Layout(
        kind, given.machines().size(), syncs ? Set.of(Option.CONNECTION_SYNC) : Set.of(), given);
  }

  /** A layout with these options. */
  public static Layout of(Kind kind, int directors, Option... options) {
    return new Layout(kind, directors, Set.of(options));
  }

  private static List<InetAddress> addresses(String... literals) {
    return Stream.of(literals).map(InetAddress::ofLiteral).toList();
  }

  public boolean has(Option option) {
    return options.contains(option);
  }

  public boolean usesVrrp() {
    return kind == Kind.VRRP;
  }

  /** A director's name. */
  public static String name(int director) {
    return String.valueOf((char) ('a' + director));
  }

  /** The site of a director, where there are sites. */
  public static String site(int director) {
    return director % 2 == 0 ? "north" : "south";
  }

  /** The site of a director in this layout; empty: it has none. */
  public String siteOf(int director) {
    if (given != null) {
      return given.siteOf(director);
    }
    return kind == Kind.SITES ? site(director) : has(Option.SITE_BY_DNS) ? site(0) : "";
  }

  /** A director's own address. */
  public InetAddress address(int director) {
    if (given != null) {
      return given.machines().get(director).addresses().getFirst();
    }
    int network = kind == Kind.SITES ? 1 + director % 2 : 1;
    return host(network, director + 1);
  }

  InetAddress host(int network, int number) {
    return InetAddress.ofLiteral(
        has(Option.IPV6) ? "fd00:" + network + "::" + number : "10." + network + ".0." + number);
  }

  /** Those that have clients. */
  public List<InetAddress> virtualAddresses() {
    if (given != null) {
      return given.addresses();
    }
    return usesVrrp()
        ? (has(Option.IPV6) ? VRRP_ADDRESSES_6 : VRRP_ADDRESSES)
            .subList(0, has(Option.SYNC_GROUP) || has(Option.CROSSED) ? 2 : 1)
        : has(Option.IPV6) ? ANNOUNCED_6 : ANNOUNCED;
  }

  /** The service that clients use at an address. */
  public VirtualServer.Key serviceAt(InetAddress address) {
    return given != null
        ? given.serviceAt(address)
        : new VirtualServer.Key(address, 80, protocol());
  }

  /** The service of {@link Fault.Kind#SERVICE_ADDED}. */
  public VirtualServer.Key addedService() {
    return new VirtualServer.Key(virtualAddresses().getLast(), 443, protocol());
  }

  Protocol protocol() {
    return has(Option.UDP) ? Protocol.UDP : Protocol.TCP;
  }

  /** The TCP service on port 80 of an address. */
  public static VirtualServer.Key service(InetAddress address) {
    return new VirtualServer.Key(address, 80, Protocol.TCP);
  }

  /** The name of a server of {@link #MANAGED}. */
  public static String managed(InetAddress server) {
    return Addresses.endpoint(server, MANAGED.port());
  }

  /** The real servers of each service. */
  public List<InetAddress> servers() {
    if (given != null) {
      return given.servers();
    }
    if (has(Option.IPV6)) {
      return kind == Kind.SITES ? SITE_SERVERS_6 : SERVERS_6;
    }
    return kind == Kind.SITES ? SITE_SERVERS : SERVERS;
  }

  public long advertNanos() {
    return has(Option.FAST_ADVERTS) ? 400 * Time.MILLI : Time.SECOND;
  }

  public Bgp bgp() {
    return given == null ? Bgp.USUAL : given.bgp();
  }

  @Override
  public String toString() {
    return (directors + " directors, " + kind + " " + options).toLowerCase(Locale.ROOT);
  }
}
