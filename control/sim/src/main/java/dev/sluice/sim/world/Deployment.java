package dev.sluice.sim.world;

import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Time;
import dev.sluice.sync.ServerUse;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A deployment script: it repeats a change of a server until it is answered, and then waits. */
final class Deployment {
  private static final long PAUSE = 300 * Time.MILLI;
  private static final long PATIENCE = 20 * Time.SECOND;

  private final World world;

  /** By the change that undoes it, the command that is not to be replaced by an earlier one. */
  private final Map<ServiceChange, Command> latest = new HashMap<>();

  Deployment(World world) {
    this.world = world;
  }

  void change(Fault fault, boolean begins) {
    ServiceChange change = changeOf(fault, begins);
    Machine machine = world.machines().get(fault.director());
    if (begins && fault.kind() == Kind.DRAIN_KEEPING) {
      machine.change(change.keeping(1), !world.layout().has(Layout.Option.SHARE_CHANGES), _ -> {});
    } else if (begins && (fault.kind() == Kind.LOCAL_DRAIN || fault.kind() == Kind.LOCAL_UNDRAIN)) {
      machine.change(change, true, _ -> {});
    } else if (fault.kind() != Kind.LOCAL_UNDRAIN) {
      var command = new Command(fault, change);
      latest.put(changeOf(fault, false), command);
      command.send(0);
    }
  }

  private ServerUse.ServerId serverOf(Fault fault) {
    Layout layout = world.layout();
    return new ServerUse.ServerId(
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
    ServerUse.ServerId id = serverOf(fault);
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
    private final ServerUse.ServerId server;
    private final ServiceChange change;
    private final Set<Machine> answered = new HashSet<>();
    private boolean up;

    Command(Fault fault, ServiceChange change) {
      this.fault = fault;
      this.server = serverOf(fault);
      this.change = change;
    }

    /** A shared change goes to one director after the other, until one takes it. */
    void send(int attempt) {
      boolean shared = world.layout().has(Layout.Option.SHARE_CHANGES);
      List<Machine> all = world.machines();
      if (!latest.containsValue(this) || answered.size() >= (shared ? 1 : all.size())) {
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
