package dev.sluice.sim.world;

import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sync.DrainedServerUsage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Simulates a deployment script that takes real servers out of service and puts them back. {@link
 * FaultInjector} calls it for faults such as a server drain or a weight of 0.
 *
 * <p>The script repeats a command until every director has responded, or until one has if the
 * directors share their changes. After an undrain, it polls until the server is up, as {@code
 * undrain --wait} does.
 */
final class SimulatedDeploymentScript {
  private static final long RETRY_INTERVAL_NANOS = 300 * SimulationTime.MILLI;
  private static final long WAIT_TIMEOUT_NANOS = 20 * SimulationTime.SECOND;

  private final SimulatedWorld world;

  /**
   * The most recent command for each server, keyed by the change that undoes it. An older command
   * stops retrying once it has been replaced here.
   */
  private final Map<ServiceChange, Command> latest = new HashMap<>();

  SimulatedDeploymentScript(SimulatedWorld world) {
    this.world = world;
  }

  void change(Fault fault, boolean begins) {
    ServiceChange change = changeOf(fault, begins);
    SimulatedHost host = world.hosts().get(fault.director());
    if (begins && fault.kind() == Kind.DRAIN_KEEPING) {
      host.change(
          change.keeping(1), !world.layout().has(ClusterLayout.Option.SHARE_CHANGES), _ -> {});
    } else if (begins && (fault.kind() == Kind.LOCAL_DRAIN || fault.kind() == Kind.LOCAL_UNDRAIN)) {
      host.change(change, true, _ -> {});
    } else if (fault.kind() != Kind.LOCAL_UNDRAIN) {
      var command = new Command(fault, change);
      latest.put(changeOf(fault, false), command);
      command.send(0);
    }
  }

  private DrainedServerUsage.ServerId serverOf(Fault fault) {
    ClusterLayout layout = world.layout();
    return new DrainedServerUsage.ServerId(
        layout.serviceAt(layout.virtualAddresses().getFirst()),
        new RealKey(layout.servers().get(fault.detail()), 80));
  }

  private ServiceChange changeOf(Fault fault, boolean begins) {
    Operation operation =
        switch (fault.kind()) {
          case MAINTAIN_SERVER, MAINTAIN_ADDRESS ->
              begins ? Operation.MAINTENANCE : Operation.UNDRAIN;
          case REMOVE_REAL -> begins ? Operation.REMOVE : Operation.ADD;
          case WEIGHT_ZERO -> begins ? Operation.SET : Operation.RESET;
          case LOCAL_UNDRAIN -> Operation.UNDRAIN;
          default -> begins ? Operation.DRAIN : Operation.UNDRAIN;
        };
    DrainedServerUsage.ServerId id = serverOf(fault);
    if (fault.kind() == Kind.DRAIN_ADDRESS || fault.kind() == Kind.MAINTAIN_ADDRESS) {
      return ServiceChange.of(operation, null, Addresses.text(id.server().address()));
    }
    Integer weight = operation == Operation.SET ? 0 : null;
    return new ServiceChange(
        operation,
        id.service().toString(),
        id.server().toString(),
        weight,
        /* deadlineSeconds= */ null,
        /* then= */ null,
        /* block= */ null);
  }

  private final class Command {
    private final Fault fault;
    private final DrainedServerUsage.ServerId server;
    private final ServiceChange change;
    private final Set<SimulatedHost> answered = new HashSet<>();
    private boolean up;

    Command(Fault fault, ServiceChange change) {
      this.fault = fault;
      this.server = serverOf(fault);
      this.change = change;
    }

    /**
     * Sends the command and schedules a retry. A shared change is offered to one director after the
     * other until one accepts it, and any other change goes to all directors.
     */
    void send(int attempt) {
      boolean shared = world.layout().has(ClusterLayout.Option.SHARE_CHANGES);
      List<SimulatedHost> all = world.hosts();
      if (!latest.containsValue(this) || answered.size() >= (shared ? 1 : all.size())) {
        return;
      }
      for (SimulatedHost host :
          shared ? List.of(all.get((fault.director() + attempt) % all.size())) : all) {
        if (!answered.contains(host)) {
          host.change(change, !shared, _ -> onResponse(host));
        }
      }
      world.after(
          shared ? 5 * RETRY_INTERVAL_NANOS : RETRY_INTERVAL_NANOS, () -> send(attempt + 1));
    }

    private void onResponse(SimulatedHost host) {
      if (answered.add(host) && answered.size() == 1 && change.operation() == Operation.UNDRAIN) {
        long since = world.now();
        world.after(0, () -> awaitUp(host, since));
      }
    }

    private void awaitUp(SimulatedHost host, long since) {
      if (up || world.now() > since + WAIT_TIMEOUT_NANOS) {
        return;
      }
      host.await(
          ServerWait.Until.UP,
          server,
          answer -> {
            if (answer.done() && !up) {
              up = true;
              world.watchers.reportedUp(host, fault.detail(), since);
            }
          });
      world.after(RETRY_INTERVAL_NANOS, () -> awaitUp(host, since));
    }
  }
}
