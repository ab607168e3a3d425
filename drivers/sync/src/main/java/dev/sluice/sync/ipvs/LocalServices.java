package dev.sluice.sync.ipvs;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Service;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.sync.ipvs.SyncEntry.Place;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The services of this director, found as IPVS finds its own
 * (docs/development/ipvs.md#which-service-takes-a-packet). Immutable but for its caches; used by
 * one thread.
 */
final class LocalServices {
  /** None. */
  static final LocalServices NONE = new LocalServices(ServiceTable.empty(), Timeouts.IPVS);

  private static final int FTP = 21;
  private static final int FTP_DATA = 20;
  private static final int PRIVILEGED_PORTS = 1024;

  private final ServiceTable table;
  private final Timeouts timeouts;
  private final Map<VirtualServer.Key, Service> services = new HashMap<>();
  private final Map<VirtualServer.Key, Map<RealKey, Real>> reals = new HashMap<>();

  /**
   * @param timeouts of services without their own
   */
  LocalServices(ServiceTable table, Timeouts timeouts) {
    this.table = table;
    this.timeouts = timeouts;
    table.services().forEach(s -> services.put(s.key(), s));
  }

  /** Whether these are the services of that very table: comparing ten thousand takes its time. */
  @SuppressWarnings("ReferenceEquality")
  boolean of(ServiceTable other, Timeouts others) {
    return table == other && timeouts.equals(others);
  }

  @Nullable Service service(VirtualServer.Key key) {
    return services.get(key);
  }

  /**
   * The service that an entry belongs to; null: it is not here. A template of FTP or of all ports
   * has port 0.
   */
  @Nullable Service of(SyncEntry entry) {
    Place at = entry.virtual();
    boolean ipv6 = at.address() instanceof Inet6Address;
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
    Service exact = services.get(new VirtualServer.Key(at.address(), at.port(), protocol));
    if (exact != null) {
      return exact;
    }
    boolean data = at.port() == FTP_DATA || at.port() >= PRIVILEGED_PORTS;
    if (protocol == Protocol.TCP && (data || (entry.template() && at.port() == 0))) {
      Service ftp = services.get(new VirtualServer.Key(at.address(), FTP, protocol));
      if (ftp != null && ftp.persistence().timeoutSeconds() > 0) {
        return ftp;
      }
    }
    return services.get(new VirtualServer.Key(at.address(), 0, protocol));
  }

  private static @Nullable Protocol protocol(int number) {
    for (Protocol p : Protocol.values()) {
      if (p.number() == number) {
        return p;
      }
    }
    return null;
  }

  /** The server at that place; null: the service does not have it. Port 0: any. */
  @Nullable Real real(Service service, InetAddress address, int port) {
    Map<RealKey, Real> of =
        reals.computeIfAbsent(
            service.key(),
            _ -> {
              var byPlace = new HashMap<RealKey, Real>();
              service.reals().forEach(r -> byPlace.put(new RealKey(r.key().address(), 0), r));
              service.reals().forEach(r -> byPlace.put(r.key(), r));
              return byPlace;
            });
    Real exact = of.get(new RealKey(address, port));
    // An entry has the port of its packets, whatever the server's is.
    return exact == null && templatesWithoutPort(service.key())
        ? of.get(new RealKey(address, 0))
        : exact;
  }

  /** Whether a client may have connected to another port, or address, than the service says. */
  static boolean severalPorts(VirtualServer.Key service) {
    return service.mark() != 0 || service.port() == 0;
  }

  /** Whether templates of a service have no port. */
  static boolean templatesWithoutPort(VirtualServer.Key service) {
    return severalPorts(service) || service.port() == FTP;
  }

  /** How long an entry outlives its last packet, in seconds. */
  long timeoutSeconds(Service service, ConnectionState state) {
    return state.template()
        ? service.persistence().timeoutSeconds()
        : state.timeoutSeconds(service.features().timeouts().or(timeouts));
  }
}
