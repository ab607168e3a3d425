package dev.sluice.plane.xdp.flood;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.lvs.PlaneWarning;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.service.ProxiedNat;
import dev.sluice.plane.xdp.service.Service;
import dev.sluice.plane.xdp.service.ServiceTables;
import dev.sluice.plane.xdp.service.TrafficCounters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Which services can have a SYN proxy, and how the tables have them then. */
public final class SynProxies {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  private static final Diagnosis NO_TIMESTAMPS =
      new Diagnosis(
          "the SYN proxy negotiates TCP timestamps with clients, so strict clients hang if a server sends none",
          "on these servers: sysctl net.ipv4.tcp_timestamps=1; or remove syn_proxy");

  private final PlaneMaps maps;
  private final ServiceTables tables;
  private final TrafficCounters counting;

  /** Why services have none, as the log has said. */
  private Map<VirtualServer.Key, String> obstacles = Map.of();

  /** Null: no service has had a SYN proxy. */
  private @Nullable SynRetransmitter retransmitter;

  private volatile boolean used;
  private boolean refused;
  private boolean lacksRoom;

  public SynProxies(PlaneMaps maps, ServiceTables tables, TrafficCounters counting) {
    this.maps = maps;
    this.tables = tables;
    this.counting = counting;
  }

  /** These services, without a SYN proxy where there can be none; the log says why. */
  public List<ServiceTable.Service> possible(List<ServiceTable.Service> services) {
    Map<VirtualServer.Key, String> said = obstacles;
    obstacles = new HashMap<>();
    lacksRoom = false;
    List<ServiceTable.Service> result = services.stream().map(this::possible).toList();
    obstacles.forEach((service, why) -> {
      if (!why.equals(said.get(service))) {
        LOG.log(
            System.Logger.Level.WARNING,
            "syn_proxy of {0} is off, and its servers receive every SYN: {1}",
            service,
            why);
      }
    });
    return result;
  }

  /**
   * Retransmits SYNs that servers have not answered; once a second, with the sweep.
   *
   * @param now jiffies
   */
  public void tick(int now, int jiffiesPerSecond) {
    if (used) {
      retransmitter(now, jiffiesPerSecond).tick(now, jiffiesPerSecond);
    }
  }

  /** Calls another server for the client of a port whose server has refused. */
  public void retry(int place, int now, int jiffiesPerSecond) {
    if (used) {
      retransmitter(now, jiffiesPerSecond).send(place);
    }
  }

  private synchronized SynRetransmitter retransmitter(int now, int jiffiesPerSecond) {
    if (retransmitter == null) {
      retransmitter = new SynRetransmitter(maps, now - jiffiesPerSecond);
    }
    return retransmitter;
  }

  /** Whether a service has had a SYN proxy. */
  public boolean isUsed() {
    return used;
  }

  /** The servers whose last answer declined timestamps that a SYN proxy had agreed to. */
  public List<PlaneWarning> warnings() {
    if (!used) {
      return List.of();
    }
    List<PlaneWarning.Entry> servers =
        tables.services().stream()
            .filter(service -> !service.removed && service.features.synProxy().wanted())
            .flatMap(service ->
                service.reals.values().stream()
                    .filter(this::lacksTimestamps)
                    .map(real -> new PlaneWarning.Entry(service.key, real.key)))
            .toList();
    return servers.isEmpty()
        ? List.of()
        : List.of(new PlaneWarning(PlaneWarning.Kind.NO_TIMESTAMPS, "", NO_TIMESTAMPS, servers));
  }

  private boolean lacksTimestamps(Service.Real real) {
    long at = (long) real.number * Layout.FnatSource.SIZE + Layout.FnatSource.NO_TIMESTAMPS;
    return maps.sources.get(JAVA_BYTE, at) != 0;
  }

  /** Whether a SYN proxy waits for a plane that has full NAT's tables. */
  public boolean lacksRoom() {
    return lacksRoom;
  }

  private ServiceTable.Service possible(ServiceTable.Service service) {
    if (!service.features().synProxy().wanted()) {
      return without(service);
    }
    ServiceTable.Service plain = service.with(service.features().withSynProxy(SynProxy.OFF));
    if (!maps.hasFullNat()) {
      lacksRoom = true;
      return plain;
    }
    String obstacle = obstacle(service);
    if (obstacle == null) {
      used = true;
      return withEach(service, ProxiedNat::of);
    }
    obstacles.put(service.key(), obstacle);
    return without(plain);
  }

  /** Connections that a SYN proxy has opened go on when it is gone. */
  private ServiceTable.Service without(ServiceTable.Service service) {
    Service known = maps.hasFullNat() ? tables.service(service.key()) : null;
    if (known == null || !known.fullNat) {
      return service;
    }
    return withEach(
        service,
        real -> {
          Service.Real there = known.reals.getOrDefault(real.key(), known.trash.get(real.key()));
          return there != null && ProxiedNat.is(there.fullNat) && counting.hasEntries(there.number)
              ? ProxiedNat.of(real)
              : real;
        });
  }

  private static ServiceTable.Service withEach(ServiceTable.Service s, UnaryOperator<Real> change) {
    return s.withReals(s.reals().stream().map(change).toList());
  }

  /** Servers that were added since the file was read may be of any kind. */
  private @Nullable String obstacle(ServiceTable.Service service) {
    int family = AddressBytes.family(service.key().address());
    for (Real real : service.reals()) {
      if (!real.method().translates()) {
        return real.key() + " has neither NAT nor FNAT";
      }
      if (AddressBytes.family(real.key().address()) != family) {
        return real.key() + " is of another IP version than its clients";
      }
      if (tables.isHere(real.key())) {
        return real.key() + " is a program on this machine, which net.ipv4.tcp_syncookies protects";
      }
      if (real.method() == ForwardingMethod.NAT
          && tables.ipsec().rules().mayDemand(null, real.key().address(), 0)) {
        return "an IPsec policy requires encryption on the route to " + real.key();
      }
    }
    return isLoaded() ? null : "this kernel makes no SYN cookies for it (Linux 6.0 and later do)";
  }

  /** Whether the kernel has taken the programs. */
  private boolean isLoaded() {
    if (!refused) {
      try {
        maps.programs().needFullNat();
        maps.programs().needSynProxy();
      } catch (BpfException e) {
        refused = true;
        LOG.log(System.Logger.Level.DEBUG, "no SYN proxy", e);
      }
    }
    return !refused;
  }
}
