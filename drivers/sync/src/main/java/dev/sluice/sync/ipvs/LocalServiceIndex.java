package dev.sluice.sync.ipvs;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Service;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.sync.ipvs.SyncEntry.Endpoint;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An index of the local services and servers, for converting IPVS sync entries. It matches an entry
 * to a service by the same rules as IPVS (docs/development/ipvs.md#which-service-takes-a-packet).
 *
 * <p>{@link LocalServiceIndexCache} creates it. It is immutable except for its lazily built server
 * index, and is used by one thread.
 */
final class LocalServiceIndex {
  /** An index without services. */
  static final LocalServiceIndex NONE =
      new LocalServiceIndex(ServiceTable.empty(), Timeouts.IPVS_DEFAULTS);

  private static final int FTP_PORT = 21;
  private static final int FTP_DATA_PORT = 20;
  private static final int FIRST_UNPRIVILEGED_PORT = 1024;

  private final ServiceTable table;
  private final Timeouts timeouts;
  private final List<Service> markServices;
  private final Map<VirtualServer.Key, Service> services = new HashMap<>();
  private final Map<VirtualServer.Key, Map<RealKey, Real>> reals = new HashMap<>();
  private final Map<VirtualServer.Key, Endpoint> destinations = new HashMap<>();

  /**
   * Indexes a service table.
   *
   * @param timeouts the timeouts of services that do not configure their own
   */
  LocalServiceIndex(ServiceTable table, Timeouts timeouts) {
    this.table = table;
    this.timeouts = timeouts;
    table.services().forEach(s -> services.put(s.key(), s));
    markServices = table.services().stream().filter(s -> s.key().mark() != 0).toList();
  }

  /**
   * Returns whether this index was built from the same table object and equal timeouts. The table
   * is compared by identity, because comparing ten thousand services would be slow.
   */
  @SuppressWarnings("ReferenceEquality")
  boolean matching(ServiceTable otherTable, Timeouts otherTimeouts) {
    return table == otherTable && timeouts.equals(otherTimeouts);
  }

  Timeouts defaultTimeouts() {
    return timeouts;
  }

  List<ServiceTable.MarkRule> rules() {
    return table.rules();
  }

  /** Returns the mark of some firewall-mark service that has this server, or 0 if none has. */
  long markOf(RealKey server, boolean ipv6) {
    for (Service service : markServices) {
      if (service.key().ipv6() == ipv6
          && findReal(service, server.address(), server.port()) != null) {
        return service.key().mark();
      }
    }
    return 0;
  }

  @Nullable Service service(VirtualServer.Key key) {
    return services.get(key);
  }

  /**
   * Returns the service to which an entry belongs, or null if there is none here. The lookup tries
   * the firewall mark, the exact port, a persistent FTP service, and finally port 0, which stands
   * for all ports. A template, the entry that keeps a persistent client on its server, has port 0
   * for an FTP service and for a service on all ports.
   */
  @Nullable Service matching(SyncEntry entry) {
    Endpoint virtual = entry.virtual();
    boolean ipv6 = virtual.address() instanceof Inet6Address;
    if (entry.mark() != 0) {
      Service marked = services.get(VirtualServer.Key.ofMark(entry.mark(), ipv6 ? 6 : 4));
      if (marked != null) {
        return marked;
      }
    }
    Protocol protocol = protocol(entry.protocol());
    if (protocol == null) {
      return null;
    }
    Service exact =
        services.get(new VirtualServer.Key(virtual.address(), virtual.port(), protocol));
    if (exact != null) {
      return exact;
    }
    boolean isFtpDataPort =
        virtual.port() == FTP_DATA_PORT || virtual.port() >= FIRST_UNPRIVILEGED_PORT;
    if (protocol == Protocol.TCP
        && (isFtpDataPort || (entry.isTemplate() && virtual.port() == 0))) {
      Service ftp = services.get(new VirtualServer.Key(virtual.address(), FTP_PORT, protocol));
      if (ftp != null && ftp.persistence().timeoutSeconds() > 0) {
        return ftp;
      }
    }
    return services.get(new VirtualServer.Key(virtual.address(), 0, protocol));
  }

  private static @Nullable Protocol protocol(int number) {
    for (Protocol p : Protocol.values()) {
      if (p.number() == number) {
        return p;
      }
    }
    return null;
  }

  /**
   * Returns the service's server with this address and port, or null if there is none. Port 0
   * matches any port.
   */
  @Nullable Real findReal(Service service, InetAddress address, int port) {
    Map<RealKey, Real> byEndpoint =
        reals.computeIfAbsent(
            service.key(),
            _ -> {
              var index = new HashMap<RealKey, Real>();
              service.reals().forEach(r -> index.put(new RealKey(r.key().address(), 0), r));
              service.reals().forEach(r -> index.put(r.key(), r));
              return index;
            });
    Real exact = byEndpoint.get(new RealKey(address, port));
    // With a firewall mark, port 0 or FTP, an entry has the port of its packets, regardless of the
    // server's configured port.
    return exact == null && hasPortlessTemplates(service.key())
        ? byEndpoint.get(new RealKey(address, 0))
        : exact;
  }

  /**
   * Returns the address and the port on which all {@code match} lines of a firewall-mark service
   * agree. Where they allow several, the address is unspecified, or the port is 0.
   */
  Endpoint destinationOf(VirtualServer.Key service) {
    return destinations.computeIfAbsent(service, this::findDestination);
  }

  private Endpoint findDestination(VirtualServer.Key service) {
    InetAddress any = service.ipv6() ? Addresses.ofHalves(0, 0) : Addresses.ofBits(0);
    Set<InetAddress> addresses = new HashSet<>();
    Set<Integer> ports = new HashSet<>();
    for (ServiceTable.MarkRule rule : table.rules()) {
      if (rule.mark() == service.mark() && (rule.ipVersion() == 6) == service.ipv6()) {
        ServiceTable.Prefix to = rule.destination();
        addresses.add(to != null && to.bits() == Addresses.width(any) ? to.address() : any);
        ServiceTable.Ports range = rule.destinationPorts();
        ports.add(range.first() == range.last() ? range.first() : 0);
      }
    }
    return new Endpoint(
        addresses.size() == 1 ? addresses.iterator().next() : any,
        ports.size() == 1 ? ports.iterator().next() : 0);
  }

  /**
   * Returns whether a client may have connected to another port or address than the one in the
   * service's key, as with a firewall mark or port 0.
   */
  private static boolean hasWildcardDestination(VirtualServer.Key service) {
    return service.mark() != 0 || service.port() == 0;
  }

  /** Returns whether the persistence templates of a service have no port. */
  static boolean hasPortlessTemplates(VirtualServer.Key service) {
    return hasWildcardDestination(service) || service.port() == FTP_PORT;
  }

  /** Returns how many seconds an entry in this state lives after its last packet. */
  long timeoutSeconds(Service service, ConnectionState state) {
    return state.isTemplate()
        ? service.persistence().timeoutSeconds()
        : state.timeoutSeconds(service.features().timeouts().withDefaults(timeouts));
  }
}
