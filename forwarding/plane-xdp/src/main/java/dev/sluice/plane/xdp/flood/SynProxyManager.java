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
import dev.sluice.plane.xdp.maps.BpfCompiler;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.StartFailureAnalyzer;
import dev.sluice.plane.xdp.service.PlaneService;
import dev.sluice.plane.xdp.service.ServiceMapWriter;
import dev.sluice.plane.xdp.service.SynProxyNatAdapter;
import dev.sluice.plane.xdp.service.TrafficCounters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which services can use the SYN proxy, loads its BPF programs, and drives its
 * retransmissions. The SYN proxy answers a client's SYN with a cookie, and connects to the real
 * server only after the client has completed the handshake.
 *
 * <p>The proxy is built on the tables of full NAT. Before {@code XdpPlane} writes a service table,
 * {@link #resolve} therefore rewrites the NAT servers of each proxied service so that they use
 * those tables. If a service cannot have the proxy, for example because a server uses direct
 * routing, the proxy is turned off and the reason is logged.
 *
 * <p>Runs on the thread that owns the plane, except for {@link #tick}, which runs on the sweep
 * thread.
 */
public final class SynProxyManager {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  private static final Diagnosis NO_TIMESTAMPS =
      new Diagnosis(
          "the SYN proxy negotiates TCP timestamps with clients, so strict clients hang if a server sends none",
          "on these servers: sysctl net.ipv4.tcp_timestamps=1; or remove syn_proxy");

  private static final Diagnosis REJECTED =
      BpfCompiler.OF_THIS_BUILD.annotate(
          new Diagnosis(
              "this kernel refuses the programs of the SYN proxy",
              "use Linux 6.0 or later, or RHEL 9.6 or later, or remove syn_proxy"));

  private final PlaneMaps maps;
  private final ServiceMapWriter tables;
  private final TrafficCounters trafficCounters;

  /** The reason why a service's SYN proxy is off, as last logged, for each such service. */
  private Map<VirtualServer.Key, String> blockers = Map.of();

  /** Created on first use; null as long as no service has had a SYN proxy. */
  private @Nullable SynRetransmitter retransmitter;

  private volatile boolean used;
  private boolean programsRejected;
  private boolean needsFullNatTables;

  public SynProxyManager(PlaneMaps maps, ServiceMapWriter tables, TrafficCounters trafficCounters) {
    this.maps = maps;
    this.tables = tables;
    this.trafficCounters = trafficCounters;
  }

  /**
   * Returns these services as they are to be written into the maps. The SYN proxy is turned off
   * where it cannot work, and each new reason is logged.
   */
  public List<ServiceTable.Service> resolve(List<ServiceTable.Service> services) {
    Map<VirtualServer.Key, String> previousBlockers = blockers;
    blockers = new HashMap<>();
    needsFullNatTables = false;
    List<ServiceTable.Service> result = services.stream().map(this::resolve).toList();
    blockers.forEach((service, reason) -> {
      if (!reason.equals(previousBlockers.get(service))) {
        LOG.log(
            System.Logger.Level.WARNING,
            "syn_proxy of {0} is off, and its servers receive every SYN: {1}",
            service,
            reason);
      }
    });
    return result;
  }

  /**
   * Retransmits the SYNs that servers have not answered. Called once per second, after the sweep.
   *
   * @param now the current time in jiffies
   */
  public void tick(int now, int jiffiesPerSecond) {
    if (used) {
      retransmitter(now, jiffiesPerSecond).tick(now, jiffiesPerSecond);
    }
  }

  /**
   * Sends a connection's SYN again at once, to another server, after its server has refused it. The
   * slot identifies the connection in the table of local ports.
   */
  public void retransmitNow(int portSlot, int now, int jiffiesPerSecond) {
    if (used) {
      retransmitter(now, jiffiesPerSecond).send(portSlot);
    }
  }

  private synchronized SynRetransmitter retransmitter(int now, int jiffiesPerSecond) {
    if (retransmitter == null) {
      retransmitter = new SynRetransmitter(maps, now - jiffiesPerSecond);
    }
    return retransmitter;
  }

  /** Returns whether any service has had a SYN proxy since the plane was opened. */
  public boolean isUsed() {
    return used;
  }

  /**
   * Returns a warning that lists the servers whose last SYN-ACK declined the TCP timestamps that
   * the SYN proxy had negotiated with the client, or the services whose SYN proxy the kernel has
   * refused. The list is empty if there are none.
   */
  public List<PlaneWarning> warnings() {
    if (blockers.containsValue(REJECTED.sentence())) {
      List<PlaneWarning.Entry> services =
          blockers.entrySet().stream()
              .filter(blocker -> blocker.getValue().equals(REJECTED.sentence()))
              .map(blocker -> new PlaneWarning.Entry(blocker.getKey(), null))
              .toList();
      return List.of(new PlaneWarning(PlaneWarning.Kind.SYN_PROXY_REFUSED, "", REJECTED, services));
    }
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

  private boolean lacksTimestamps(PlaneService.Real real) {
    long offset = (long) real.index * Layout.FnatSource.SIZE + Layout.FnatSource.NO_TIMESTAMPS;
    return maps.fullNatSources.get(JAVA_BYTE, offset) != 0;
  }

  /**
   * Returns whether a service's SYN proxy is off because this plane was created without the tables
   * of full NAT. A larger plane has to replace this one.
   */
  public boolean needsFullNatTables() {
    return needsFullNatTables;
  }

  private ServiceTable.Service resolve(ServiceTable.Service service) {
    if (!service.features().synProxy().wanted()) {
      return withoutProxy(service);
    }
    ServiceTable.Service proxyOff =
        service.withFeatures(service.features().withSynProxy(SynProxy.OFF));
    if (!maps.hasFullNat()) {
      needsFullNatTables = true;
      return proxyOff;
    }
    String blocker = findBlocker(service);
    if (blocker == null) {
      used = true;
      return mapReals(service, SynProxyNatAdapter::asFullNat);
    }
    blockers.put(service.key(), blocker);
    return withoutProxy(proxyOff);
  }

  /**
   * Returns a service that has no SYN proxy, prepared for the maps. Servers that still have entries
   * from an earlier proxy keep their proxied form, so that those connections continue.
   */
  private ServiceTable.Service withoutProxy(ServiceTable.Service service) {
    PlaneService installed = maps.hasFullNat() ? tables.service(service.key()) : null;
    if (installed == null || !installed.fullNat) {
      return service;
    }
    return mapReals(
        service,
        real -> {
          PlaneService.Real installedReal =
              installed.reals.getOrDefault(real.key(), installed.trash.get(real.key()));
          return installedReal != null
                  && SynProxyNatAdapter.isProxiedNat(installedReal.fullNat)
                  && trafficCounters.hasEntries(installedReal.index)
              ? SynProxyNatAdapter.asFullNat(real)
              : real;
        });
  }

  private static ServiceTable.Service mapReals(
      ServiceTable.Service original, UnaryOperator<Real> change) {
    return original.withReals(original.reals().stream().map(change).toList());
  }

  /**
   * Returns why a service cannot have a SYN proxy, or null if it can. Validating the configuration
   * is not enough, because servers that were added after the file was read may be of any kind.
   */
  private @Nullable String findBlocker(ServiceTable.Service service) {
    int family = AddressBytes.family(service.key().address());
    for (Real real : service.reals()) {
      if (!real.method().translates()) {
        return real.key() + " has neither NAT nor FNAT";
      }
      if (AddressBytes.family(real.key().address()) != family) {
        return real.key() + " is of another IP version than its clients";
      }
      if (tables.isLocal(real.key())) {
        return real.key() + " is a program on this machine, which net.ipv4.tcp_syncookies protects";
      }
      if (real.method() == ForwardingMethod.NAT
          && tables.ipsec().rules().mayEncrypt(null, real.key().address(), 0)) {
        return "an IPsec policy requires encryption on the route to " + real.key();
      }
    }
    return ensureProgramsLoaded() ? null : REJECTED.sentence();
  }

  /**
   * Loads the SYN proxy's programs if necessary, and returns whether the kernel has accepted them.
   * A rejection is final for this plane, whereas after a shortage the next table tries again.
   */
  private boolean ensureProgramsLoaded() {
    if (!programsRejected) {
      try {
        maps.programs().enableFullNat();
        maps.programs().enableSynProxy();
        return true;
      } catch (BpfException e) {
        programsRejected = StartFailureAnalyzer.isProgramRejection(e);
        // A bug report about a compiler needs the verifier's output.
        boolean untested = BpfCompiler.OF_THIS_BUILD.diagnose(e).isPresent();
        LOG.log(
            untested ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
            "no SYN proxy: {0}",
            e.getMessage());
      }
    }
    return false;
  }
}
