package dev.sluice.report.source;

import dev.sluice.check.CheckSnapshot;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.host.HostFaultRules;
import dev.sluice.diagnose.host.HostFaultWatch;
import dev.sluice.diagnose.watch.ServiceDiagnostics;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.PeerConnectionAttempts;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Bundles the sources from which reports read the state of the services: the director, the data
 * plane, the diagnosis, the health checks and the peers. The daemon creates one instance. Use it on
 * the core thread, unless a member says otherwise.
 *
 * @param view the director's state
 * @param planes supplies the data plane in use, or null
 * @param checks supplies the current state of a pool's checks, on any thread
 * @param peerTraffic supplies the traffic counts that the peers have sent recently
 */
public record ServiceStateSources(
    DirectorView view,
    Supplier<@Nullable DataPlane> planes,
    ServiceDiagnostics watch,
    Function<VirtualServer.Key, List<CheckSnapshot>> checks,
    Supplier<List<PeerConnectionAttempts>> peerTraffic) {

  /** Returns the data plane in use, or null if there is none. Any thread may call it. */
  public @Nullable DataPlane plane() {
    return planes.get();
  }

  /**
   * Returns whether the data plane gets its packets after the firewall; see {@link
   * DataPlane#isBehindFirewall}.
   */
  public boolean behindFirewall() {
    DataPlane of = plane();
    return of != null && of.isBehindFirewall();
  }

  /** Returns the capacity of the connection table, or 0 if there is no data plane. */
  public long connectionTableSize() {
    DataPlane of = plane();
    return of == null ? 0 : of.connectionTableSize();
  }

  /**
   * Returns the current state of a pool's checks, in the order of the configuration. Any thread may
   * call it.
   */
  public List<CheckSnapshot> checks(VirtualServer.Key pool) {
    return checks.apply(pool);
  }

  /**
   * Returns whether any packet can reach this service. A service by firewall mark needs a rule that
   * sets its mark.
   */
  public boolean isReachable(VirtualServer.Key service) {
    return behindFirewall() || HostFaultRules.isReachedByMarkRules(service, view.markRules());
  }

  /**
   * Returns why no packet reaches this service and how to fix that, or null if the service is
   * reachable.
   */
  public @Nullable String unreachableReason(VirtualServer.Key service) {
    return isReachable(service) ? null : HostFaultWatch.unmarkedServiceMessage(service);
  }

  /**
   * Returns the servers of a service that no packet can reach from this host, each with the reason
   * and the remedy.
   */
  public Map<RealKey, Diagnosis> unusable(
      VirtualServer.Key service, List<ServiceTable.Real> reals) {
    DataPlane of = plane();
    return of == null ? Map.of() : of.unusableServers(service, reals);
  }
}
