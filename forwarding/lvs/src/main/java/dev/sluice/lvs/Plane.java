package dev.sluice.lvs;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A forwarding plane. It is given the whole desired table and computes its own difference; what did
 * not change is not touched. The forwarding itself lives in the kernel and outlives both the object
 * and the process unless {@link #remove} is called.
 *
 * <p>Calls come from one thread at a time, except {@link #status}, the counters and {@link
 * #awaitConnections}, which any thread may call.
 */
public interface Plane extends ForwardingPlane, SharingPlane, InspectedPlane, AutoCloseable {
  @Override
  default Status placement() {
    return status();
  }

  @Override
  default Set<VirtualServer.Key> changedServices() {
    return counters().stream().map(ServiceCounters::key).collect(Collectors.toSet());
  }

  /**
   * Counters for rates, which are read all the time. They may be as old as the last {@link #tick},
   * and lack servers that have had no traffic.
   */
  default List<ServiceCounters> sampledCounters(Set<VirtualServer.Key> services) {
    return counters(services);
  }

  /** Lets go of the kernel's objects; forwarding goes on. */
  @Override
  void close();

  /**
   * How full the connection table is. Half-open connections lie elsewhere and do not count.
   *
   * @param entries connections, and clients that persistence remembers
   * @param places for them; some entries give way before the last one is taken
   * @param full whether an entry found no free place within the last minute
   */
  record TableUse(long entries, long places, boolean full) {}

  /**
   * The addresses that the firewall translates, whatever the rules are.
   *
   * @param sources servers that call others may do so under a virtual address: the answers come to
   *     a service, and are not for it
   * @param destinations a port of this machine may be somebody else's, as that of a container
   */
  record Translation(boolean sources, boolean destinations) {
    /** None. */
    public static final Translation NONE = new Translation(false, false);
  }

  /** How many objects an {@link #apply} touched, and what it left out for want of room. */
  record ApplyResult(
      int servicesAdded, int servicesChanged, int servicesRemoved, List<LeftOut> leftOut) {
    public ApplyResult {
      leftOut = List.copyOf(leftOut);
    }

    /** Whether nothing had to be done. */
    public boolean unchanged() {
      return servicesAdded + servicesChanged + servicesRemoved == 0;
    }
  }

  /**
   * The ports of one server with full NAT, for connections of all services together.
   *
   * @param seen the addresses of this machine from which it gets packets of each service; none:
   *     there is no way to it
   * @param used by connections that will not give it up
   * @param all that there are
   */
  record LocalPorts(
      ServiceTable.RealKey server,
      Protocol protocol,
      Map<VirtualServer.Key, List<java.net.InetAddress>> seen,
      long used,
      long all) {
    public LocalPorts {
      seen = Map.copyOf(seen);
    }

    /** Those of all services. */
    public List<java.net.InetAddress> addresses() {
      return seen.values().stream().flatMap(List::stream).distinct().toList();
    }
  }

  /**
   * An object that a full table did not take. The next {@link #apply} tries again.
   *
   * @param reals the servers that are missing; empty: the service itself, or what was to change
   * @param reason which room is full, and the remedy
   * @param growing it only waits for a larger plane
   */
  record LeftOut(
      VirtualServer.Key service, List<ServiceTable.RealKey> reals, String reason, boolean growing) {
    /** The reason while {@link #isGrowing}. */
    public static final String GROWING = "a larger plane is being prepared";

    public LeftOut {
      reals = List.copyOf(reals);
    }

    /** One for which no larger plane is being prepared. */
    public LeftOut(VirtualServer.Key service, List<ServiceTable.RealKey> reals, String reason) {
      this(service, reals, reason, false);
    }
  }

  /** A service that cannot be carried. */
  record Unsupported(VirtualServer.Key service, String reason, String remedy) {}

  /** IPVS's five counters. Outgoing ones stay 0 where replies do not pass the director. */
  record Counters(long connections, long inPackets, long outPackets, long inBytes, long outBytes) {
    /** Nothing was counted. */
    public static final Counters NONE = new Counters(0, 0, 0, 0, 0);
  }

  /**
   * Counters of one service and of its real servers.
   *
   * @param drops its packets that were dropped, by the verdict's name; names without any are
   *     missing
   */
  record ServiceCounters(
      VirtualServer.Key key, Counters counters, List<RealCounters> reals, Map<String, Long> drops) {
    public ServiceCounters {
      reals = List.copyOf(reals);
      drops = Map.copyOf(drops);
    }

    /** Nothing was dropped. */
    public ServiceCounters(VirtualServer.Key key, Counters counters, List<RealCounters> reals) {
      this(key, counters, reals, Map.of());
    }
  }

  /**
   * Counters of one real server.
   *
   * @param active connections that count as active (TCP's established and opening ones)
   * @param inactive all others
   */
  record RealCounters(ServiceTable.RealKey key, int active, int inactive, Counters counters) {}

  /**
   * Connections of one real server.
   *
   * @param established never too many; it may lag behind by what is under way
   * @param refused by the server, as far as its answers pass here
   * @param received packets of clients, repeated requests among them
   * @param answered packets of the server's that passed here
   * @param lasting entries of connections that were established and are not forgotten yet
   * @param retries how often a half-open connection was tried again after a pause
   * @param noPort packets that full NAT dropped for lack of a local port; counted for the whole
   *     service, so all its servers have the same number
   */
  record Handshakes(
      ServiceTable.RealKey real,
      long opened,
      long established,
      long refused,
      long received,
      long answered,
      long lasting,
      long retries,
      long noPort) {
    /** Of a plane that has dropped nothing for lack of a port. */
    public Handshakes(
        ServiceTable.RealKey real,
        long opened,
        long established,
        long refused,
        long received,
        long answered,
        long lasting,
        long retries) {
      this(real, opened, established, refused, received, answered, lasting, retries, 0);
    }
  }

  /**
   * One entry of the connection table; a template has client port 0.
   *
   * @param call the SIP call that a template is of; null: of none
   */
  record Connection(
      VirtualServer.Key service,
      java.net.InetAddress client,
      int clientPort,
      ServiceTable.RealKey real,
      String state,
      long expiresInSeconds,
      @Nullable String call) {}

  /**
   * Some entries of the connection table, perhaps none.
   *
   * @param next where the next page begins; -1: this is the last one
   */
  record Page(List<Connection> connections, long next) {
    public Page {
      connections = List.copyOf(connections);
    }
  }

  /**
   * The plane's kind and its interfaces.
   *
   * @param kind {@code xdp}, {@code ipvs}, {@code none}
   * @param mode the mode asked for: {@code auto}, {@code native}, {@code generic}, {@code tc}
   * @param adopted whether a running plane was found and taken over at start
   * @param verdicts packets by verdict, since the plane was made; names as in the verdict enum
   * @param untold packets that lost data or options, or were dropped, to keep the client's address
   *     true
   */
  record Status(
      String kind,
      String mode,
      boolean adopted,
      List<Attachment> interfaces,
      Map<String, Long> verdicts,
      long untold) {
    /** Of a plane that tells no server its client's address. */
    public Status(
        String kind,
        String mode,
        boolean adopted,
        List<Attachment> interfaces,
        Map<String, Long> verdicts) {
      this(kind, mode, adopted, interfaces, verdicts, 0);
    }

    public Status {
      interfaces = List.copyOf(interfaces);
      verdicts = Map.copyOf(verdicts);
    }
  }

  /**
   * One interface.
   *
   * @param hook {@code xdp-native}, {@code xdp-generic}, {@code tcx}, {@code clsact}; null: not
   *     attached
   * @param reason why this hook, or why none
   * @param refused packets that arrive here miss the plane because the kernel took no hook on it. A
   *     VLAN, macvlan, bond or bridge needs a hook of its own, whatever is below it
   */
  record Attachment(String name, int index, @Nullable String hook, String reason, boolean refused) {
    /** How the reason begins if the wanted hook, which follows, could not be used. */
    public static final String INSTEAD_OF = "instead of ";

    /** How the reason begins if only an earlier daemon has chosen the hook. */
    public static final String INHERITED = "inherited";

    /** One that has a hook, or needs none. */
    public Attachment(String name, int index, @Nullable String hook, String reason) {
      this(name, index, hook, reason, false);
    }
  }
}
