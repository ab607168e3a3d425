package dev.sluice.report.source;

import dev.sluice.check.CheckSnapshot;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.machine.MachineRules;
import dev.sluice.diagnose.machine.Obstacles;
import dev.sluice.diagnose.watch.ServiceWatch;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.PeerTraffic;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Where reports learn of services. On the core thread, where nothing else is said.
 *
 * @param view what the director knows
 * @param planes gives the plane in use, or null
 * @param checks gives the present state of a pool's checks, on any thread
 * @param peerTraffic gives the traffic counts that the peers have sent lately
 */
public record ServiceFacts(
    DirectorView view,
    Supplier<@Nullable Plane> planes,
    ServiceWatch watch,
    Function<VirtualServer.Key, List<CheckSnapshot>> checks,
    Supplier<List<PeerTraffic>> peerTraffic) {

  /** The plane in use; null: none. From any thread. */
  public @Nullable Plane plane() {
    return planes.get();
  }

  /** Whether the plane is {@link Plane#behindFirewall}. */
  public boolean behindFirewall() {
    Plane of = plane();
    return of != null && of.behindFirewall();
  }

  /** Entries that the plane's connection table has room for; 0 without a plane. */
  public long connectionTableSize() {
    Plane of = plane();
    return of == null ? 0 : of.connectionTableSize();
  }

  /** The present state of a pool's checks, in the order of the configuration; from any thread. */
  public List<CheckSnapshot> checks(VirtualServer.Key pool) {
    return checks.apply(pool);
  }

  /** Whether any packet reaches this service: one by firewall mark needs a rule that sets it. */
  public boolean reached(VirtualServer.Key service) {
    return behindFirewall() || MachineRules.reached(service, view.markRules());
  }

  /** Why no packet reaches this service, and the remedy; null: {@link #reached}. */
  public @Nullable String unreached(VirtualServer.Key service) {
    return reached(service) ? null : Obstacles.unreached(service);
  }

  /**
   * The servers of a service that no packet can reach from here, with the reason and the remedy.
   */
  public Map<RealKey, Diagnosis> unusable(
      VirtualServer.Key service, List<ServiceTable.Real> reals) {
    Plane of = plane();
    return of == null ? Map.of() : of.unusable(service, reals);
  }
}
