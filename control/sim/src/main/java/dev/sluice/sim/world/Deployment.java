package dev.sluice.sim.world;

import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Time;
import dev.sluice.sync.ServerUse;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A deployment script: it repeats a drain or an undrain until it is answered, and then waits. */
final class Deployment {
  private static final long PAUSE = 300 * Time.MILLI;
  private static final long PATIENCE = 20 * Time.SECOND;

  private final World world;

  /** By server, the command that is not to be replaced by an earlier one. */
  private final Map<Integer, Command> latest = new HashMap<>();

  Deployment(World world) {
    this.world = world;
  }

  void change(Fault fault, boolean begins) {
    Operation operation =
        !begins
            ? Operation.UNDRAIN
            : fault.kind() == Fault.Kind.DRAIN_SERVER ? Operation.DRAIN : Operation.MAINTENANCE;
    var command = new Command(fault, operation);
    latest.put(fault.detail(), command);
    command.send(0);
  }

  private final class Command {
    private final Fault fault;
    private final ServerUse.ServerId server;
    private final ServiceChange change;
    private final Set<Machine> answered = new HashSet<>();
    private boolean up;

    Command(Fault fault, Operation operation) {
      this.fault = fault;
      Layout layout = world.layout();
      this.server =
          new ServerUse.ServerId(
              Layout.service(layout.virtualAddresses().getFirst()),
              new RealKey(layout.servers().get(fault.detail()), 80));
      this.change =
          ServiceChange.of(operation, server.service().toString(), server.server().toString());
    }

    /** A shared change goes to one director after the other, until one takes it. */
    void send(int attempt) {
      boolean shared = world.layout().has(Layout.Option.SHARE_CHANGES);
      List<Machine> all = world.machines();
      if (latest.get(fault.detail()) != this || answered.size() >= (shared ? 1 : all.size())) {
        return;
      }
      for (Machine machine :
          shared ? List.of(all.get((fault.director() + attempt) % all.size())) : all) {
        if (!answered.contains(machine)) {
          machine.change(change, !shared, _ -> onAnswer(machine));
        }
      }
      world.after(shared ? 5 * PAUSE : PAUSE, () -> send(attempt + 1));
    }

    private void onAnswer(Machine machine) {
      if (answered.add(machine)
          && answered.size() == 1
          && change.operation() == Operation.UNDRAIN) {
        long since = world.now();
        world.after(0, () -> awaitUp(machine, since));
      }
    }

    private void awaitUp(Machine machine, long since) {
      if (up || world.now() > since + PATIENCE) {
        return;
      }
      machine.await(
          ServerWait.Until.UP,
          server,
          answer -> {
            if (answer.done() && !up) {
              up = true;
              world.watchers.reportedUp(machine, fault.detail(), since);
            }
          });
      world.after(PAUSE, () -> awaitUp(machine, since));
    }
  }
}
