package dev.sluice.sim.cluster;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HostFault;
import dev.sluice.director.port.TcpResetSuppression;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sim.plane.MemoryPlane;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects a simulated daemon to the data plane in its host's {@link SimulatedHostKernel}. It opens
 * the plane after a delay, applies service tables, ticks the plane once a second, and reports the
 * plane's events and disabled IP forwarding to the director.
 *
 * <p>Settings that arrive before the plane is open are stored, and applied when it opens. The
 * {@link SimulatedDirectorThread} owns the adapter.
 */
final class SimulatedPlaneAdapter {
  private final SimulatedHost host;
  private final SimulatedDirectorThread director;
  private @Nullable MemoryPlane plane;
  private PlaneSpec spec = PlaneSpec.NONE;
  private TcpResetSuppression hold = TcpResetSuppression.NONE;
  private long dualMasterCount;
  private boolean synced;
  private List<Consumer<SyncedConnection>> recipients = List.of();

  /** Whether IP forwarding was on when the setting was last read. */
  private boolean ipForwarding = true;

  private Map<VirtualServer.Key, HostFault> hostFaults = Map.of();

  SimulatedPlaneAdapter(SimulatedHost host, SimulatedDirectorThread director) {
    this.host = host;
    this.director = director;
  }

  /**
   * Opens the data plane after a delay. Adopting the plane of a killed daemon takes a quarter of
   * the time of loading a new one.
   */
  void open() {
    long nanos = host.cluster.physics.planeOpensNanos() / (host.plane() == null ? 1 : 4);
    host.cluster.scheduler.after(nanos, () -> director.thread.post(this::opened));
  }

  private void opened() {
    if (host.kernel.refusesPlane) {
      director.deliver(
          new DirectorInput.PlaneFailed("the kernel refuses it", host.plane() != null));
      return;
    }
    plane = host.kernel.openPlane();
    ipForwarding = host.ipForwarding();
    plane.configure(spec);
    plane.setListener(this::onEvent);
    holdResets(hold);
    configureSyncRecords(synced, recipients);
    director.deliver(new DirectorInput.PlaneOpened(host.kernel.usesIpvs, plane.adoptedServers()));
    Objects.requireNonNull(host.daemon()).sync.storeChanged();
    tickLater();
  }

  private void onEvent(PlaneEvent event) {
    if (event instanceof PlaneEvent.HandshakesFailed e) {
      director.send(new DirectorInput.HandshakesFailed(e.service(), e.server()));
    } else if (event instanceof PlaneEvent.Redispatched e) {
      director.send(new DirectorInput.Redispatched(e.service(), e.server(), e.connections()));
    }
  }

  private void tickLater() {
    host.cluster.scheduler.after(
        DiscreteEventScheduler.SECOND,
        () -> {
          SimulatedDaemon daemon = host.daemon();
          if (daemon != null && daemon.director == director) {
            if (!director.thread.isStalled()) {
              get().tick();
              if (host.setup().configuration().cluster() != null) {
                director.send(host.takeClients());
              }
              if (ipForwarding != host.ipForwarding()) {
                ipForwarding = host.ipForwarding();
                director.thread.run(() -> reportHostFaults(get().table()));
              }
            }
            tickLater();
          }
        });
  }

  /**
   * Reports the services that use NAT or full NAT while IP forwarding is off, whenever that set
   * changes.
   */
  private void reportHostFaults(ServiceTable table) {
    Map<VirtualServer.Key, HostFault> found = new LinkedHashMap<>();
    for (ServiceTable.Service service : table.services()) {
      var pool = director.view().pool(service.key());
      var servers =
          service.reals().isEmpty() && pool != null ? pool.configuredServers() : service.reals();
      if (!ipForwarding && servers.stream().anyMatch(real -> real.method().translates())) {
        found.put(
            service.key(),
            new HostFault(HostFault.Kind.SETTING, Diagnosis.of("IP forwarding is off")));
      }
    }
    if (!found.equals(hostFaults)) {
      hostFaults = found;
      director.deliver(new DirectorInput.HostFaults(found));
    }
  }

  MemoryPlane get() {
    return Objects.requireNonNull(plane, "the director asks a plane that is not open");
  }

  @Nullable ConnectionStore connections() {
    return plane == null ? null : plane.connectionStore();
  }

  void configure(PlaneSpec next) {
    spec = next;
    if (plane != null) {
      plane.configure(next);
    }
  }

  DirectorInput.TableApplied apply(ServiceTable table) {
    reportHostFaults(table);
    List<DataPlane.Unsupported> unsupported = get().unsupportedServices(table);
    try {
      return new DirectorInput.TableApplied(unsupported, get().apply(table), "");
    } catch (PlaneException e) {
      return new DirectorInput.TableApplied(unsupported, null, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Sets when the plane drops segments of unknown connections instead of resetting them, because a
   * peer may still send their entries.
   */
  void holdResets(TcpResetSuppression next) {
    hold = next;
    if (plane != null) {
      plane.awaitConnections(next.isOn(dualMasterCount));
    }
  }

  void configureSyncRecords(boolean withSync, List<Consumer<SyncedConnection>> to) {
    synced = withSync;
    recipients = to;
    if (plane != null) {
      plane.setSyncRecordRecipients(withSync, to);
    }
  }

  boolean holdsResets() {
    return hold.isOn(dualMasterCount);
  }

  /**
   * Notes that VRRP has met another live master, which may make the plane hold back its resets.
   * VRRP's thread calls this directly, bypassing the director's queue.
   */
  void onDualMaster(long count) {
    dualMasterCount = count;
    holdResets(hold);
  }
}
