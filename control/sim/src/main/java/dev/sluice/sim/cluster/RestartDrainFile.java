package dev.sluice.sim.cluster;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.RestartDrain;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Order;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.InstanceState;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What {@code drain director --until-restart} leaves in the runtime directory. */
public final class RestartDrainFile {
  /** The order that the command gives. */
  public static final Order ORDER = new Order.DrainDirector(DirectorOrder.drain(/* by= */ null));

  private final Machine machine;
  private @Nullable RestartDrain stored;

  /** Whether the running daemon has found it at its start. */
  private boolean loaded;

  RestartDrainFile(Machine machine) {
    this.machine = machine;
  }

  /** Runs the command; false: there is nothing to hand over, and no order is given. */
  public boolean drain(Consumer<Order.Outcome> answer) {
    Daemon daemon = machine.daemon();
    var drain = new RestartDrain(active(true), active(false));
    if (daemon == null
        || (machine.setup().configuration().announce() == null
            ? drain.masters().isEmpty()
                && machine.setup().configuration().vrrpInstances().stream()
                    .noneMatch(this::mayPreempt)
            : daemon.director.view().drainedSince() != null)) {
      return false;
    }
    // The command also writes the file if no answer comes.
    stored = drain;
    loaded = false;
    daemon.director.order(
        ORDER,
        outcome -> {
          if (!(outcome instanceof Order.Failed) && !isCarriedOut(ORDER, outcome)) {
            remove();
          }
          answer.accept(outcome);
        });
    return true;
  }

  private boolean mayPreempt(VrrpInstance instance) {
    InstanceState state = machine.vrrp(instance.name());
    return state != null
        && state.kind() == VrrpState.BACKUP
        && !state.standsBack()
        && instance.election().preempt()
        && state.masterPriority() > 0
        && state.effectivePriority() > state.masterPriority();
  }

  private Set<String> active(boolean master) {
    Set<String> names = new HashSet<>();
    for (VrrpInstance instance : machine.setup().configuration().vrrpInstances()) {
      InstanceState state = machine.vrrp(instance.name());
      if (state != null && !state.standsBack() && (state.kind() == VrrpState.MASTER) == master) {
        names.add(instance.name());
      }
    }
    return names;
  }

  /** What a new daemon tells its director. */
  Input.Restored restore(Input.Restored found) {
    RestartDrain drain = stored;
    if (drain == null
        || (loaded
            && found.drainedSince() == null
            && Collections.disjoint(drain.masters(), found.switchovers().keySet()))) {
      remove();
      return found;
    }
    loaded = true;
    Map<String, Instant> standby = new TreeMap<>(found.switchovers());
    standby.keySet().removeAll(drain.backups());
    machine.files.storeSwitchovers(standby);
    return new Input.Restored(found.drainedSince(), found.siteOrders(), standby, drain.masters());
  }

  /** An operator's order takes its place. */
  void onAnswer(Order order, Order.Outcome outcome) {
    if (isCarriedOut(order, outcome)) {
      remove();
    }
  }

  private static boolean isCarriedOut(Order order, Order.Outcome outcome) {
    return switch (outcome) {
      case Order.Failed _ -> false;
      case Order.Switched(var answer) -> answer.result() == MoveResult.DONE;
      case Order.Drained(var answer) ->
          order instanceof Order.DrainDirector && answer.result().tookEffect();
    };
  }

  void remove() {
    stored = null;
  }
}
