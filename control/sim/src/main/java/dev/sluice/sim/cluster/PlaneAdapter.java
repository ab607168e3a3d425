package dev.sluice.sim.cluster;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.MachineFault;
import dev.sluice.director.port.ResetHold;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sim.plane.MemoryPlane;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A daemon's hold on the plane in the kernel. */
final class PlaneAdapter {
  private final Machine machine;
  private final DirectorThread director;
  private @Nullable MemoryPlane plane;
  private PlaneSpec spec = PlaneSpec.NONE;
  private ResetHold hold = ResetHold.NONE;
  private long contests;
  private boolean synced;
  private List<Consumer<SharedConnection>> recipients = List.of();

  /** The setting of IP forwarding as it was last read. */
  private boolean routes = true;

  private Map<VirtualServer.Key, MachineFault> obstacles = Map.of();

  PlaneAdapter(Machine machine, DirectorThread director) {
    this.machine = machine;
    this.director = director;
  }

  /** Adopting the plane of a killed daemon is quicker than loading one. */
  void open() {
    long nanos = machine.cluster.physics.planeOpensNanos() / (machine.plane() == null ? 1 : 4);
    machine.cluster.scheduler.after(nanos, () -> director.thread.post(this::opened));
  }

  private void opened() {
    if (machine.kernel.refusesPlane) {
      director.give(new Input.PlaneFailed("the kernel refuses it", machine.plane() != null));
      return;
    }
    plane = machine.kernel.openPlane();
    routes = machine.routes();
    plane.configure(spec);
    plane.listen(this::onEvent);
    holdResets(hold);
    record(synced, recipients);
    director.give(new Input.PlaneOpened(false));
    Objects.requireNonNull(machine.daemon()).sync.storeChanged();
    tickLater();
  }

  private void onEvent(PlaneEvent event) {
    if (event instanceof PlaneEvent.HandshakesFailed e) {
      director.send(new Input.HandshakesFailed(e.service(), e.server()));
    } else if (event instanceof PlaneEvent.Redispatched e) {
      director.send(new Input.Redispatched(e.service(), e.server(), e.connections()));
    }
  }

  private void tickLater() {
    machine.cluster.scheduler.after(
        Scheduler.SECOND,
        () -> {
          Daemon daemon = machine.daemon();
          if (daemon != null && daemon.director == director) {
            if (!director.thread.standsStill()) {
              get().tick();
              if (routes != machine.routes()) {
                routes = machine.routes();
                director.thread.run(() -> reportObstacles(get().table()));
              }
            }
            tickLater();
          }
        });
  }

  private void reportObstacles(ServiceTable table) {
    Map<VirtualServer.Key, MachineFault> found = new LinkedHashMap<>();
    for (ServiceTable.Service service : table.services()) {
      var pool = director.view().pool(service.key());
      var servers = service.reals().isEmpty() && pool != null ? pool.configured() : service.reals();
      if (!routes && servers.stream().anyMatch(real -> real.method().translates())) {
        found.put(
            service.key(),
            new MachineFault(MachineFault.Kind.SETTING, Diagnosis.of("IP forwarding is off")));
      }
    }
    if (!found.equals(obstacles)) {
      obstacles = found;
      director.give(new Input.Obstacles(found));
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

  Input.TableApplied apply(ServiceTable table) {
    reportObstacles(table);
    List<Plane.Unsupported> unsupported = get().unsupported(table);
    try {
      return new Input.TableApplied(unsupported, get().apply(table), "");
    } catch (PlaneException e) {
      return new Input.TableApplied(unsupported, null, String.valueOf(e.getMessage()));
    }
  }

  void holdResets(ResetHold next) {
    hold = next;
    if (plane != null) {
      plane.awaitConnections(next.isOn(contests));
    }
  }

  void record(boolean withSync, List<Consumer<SharedConnection>> to) {
    synced = withSync;
    recipients = to;
    if (plane != null) {
      plane.record(withSync, to);
    }
  }

  boolean holdsResets() {
    return hold.isOn(contests);
  }

  /** On VRRP's thread, without a queue. */
  void contested(long count) {
    contests = count;
    holdResets(hold);
  }
}
