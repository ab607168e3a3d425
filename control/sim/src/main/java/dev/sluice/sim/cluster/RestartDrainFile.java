package dev.sluice.sim.cluster;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.RestartDrain;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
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

/**
 * Simulates {@code sluice drain director --until-restart}, which moves a director's VIPs away
 * before an upgrade, and the file that this command leaves in the runtime directory.
 *
 * <p>The file lists the VRRP instances that were master and backup before the drain. The next
 * daemon reads it at startup, in order to undo the drain. An operator's later drain or switchover
 * deletes the file, and so does a power cut.
 */
public final class RestartDrainFile {
  /** The handover command that is sent to the director. */
  public static final HandoverCommand COMMAND =
      new HandoverCommand.DrainDirector(DirectorOrder.drain(/* by= */ null));

  private final SimulatedHost host;
  private @Nullable RestartDrain stored;

  /** Whether a daemon has already loaded the file at its start. */
  private boolean loaded;

  RestartDrainFile(SimulatedHost host) {
    this.host = host;
  }

  /**
   * Runs the drain command. Returns false, without sending a command, if there is nothing to hand
   * over.
   */
  public boolean drain(Consumer<HandoverCommand.Outcome> answer) {
    SimulatedDaemon daemon = host.daemon();
    var drain = new RestartDrain(instancesNotOnStandby(true), instancesNotOnStandby(false));
    if (daemon == null
        || (host.setup().configuration().announce() == null
            ? drain.masters().isEmpty()
                && host.setup().configuration().vrrpInstances().stream().noneMatch(this::mayPreempt)
            : daemon.director.view().drainedSince() != null)) {
      return false;
    }
    // The real command writes the file even if the daemon never responds.
    stored = drain;
    loaded = false;
    daemon.director.submitCommand(
        COMMAND,
        outcome -> {
          if (!(outcome instanceof HandoverCommand.Failed) && !isCarriedOut(COMMAND, outcome)) {
            remove();
          }
          answer.accept(outcome);
        });
    return true;
  }

  private boolean mayPreempt(VrrpInstance instance) {
    InstanceState state = host.vrrp(instance.name());
    return state != null
        && state.kind() == VrrpState.BACKUP
        && !state.isStandby()
        && instance.election().preempt()
        && state.masterPriority() > 0
        && state.effectivePriority() > state.masterPriority();
  }

  private Set<String> instancesNotOnStandby(boolean master) {
    Set<String> names = new HashSet<>();
    for (VrrpInstance instance : host.setup().configuration().vrrpInstances()) {
      InstanceState state = host.vrrp(instance.name());
      if (state != null && !state.isStandby() && (state.kind() == VrrpState.MASTER) == master) {
        names.add(instance.name());
      }
    }
    return names;
  }

  /** Merges the file into the stored state that a starting daemon passes to its director. */
  DirectorInput.Restored restore(DirectorInput.Restored found) {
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
    host.files.storeSwitchovers(standby);
    return new DirectorInput.Restored(
        found.drainedSince(), found.siteOrders(), standby, drain.masters());
  }

  /**
   * Deletes the file when an operator's command has taken effect, because that command supersedes
   * it.
   */
  void onOutcome(HandoverCommand command, HandoverCommand.Outcome outcome) {
    if (isCarriedOut(command, outcome)) {
      remove();
    }
  }

  private static boolean isCarriedOut(HandoverCommand command, HandoverCommand.Outcome outcome) {
    return switch (outcome) {
      case HandoverCommand.Failed _ -> false;
      case HandoverCommand.Switched(var answer) -> answer.result() == MoveResult.DONE;
      case HandoverCommand.Drained(var answer) ->
          command instanceof HandoverCommand.DrainDirector && answer.result().tookEffect();
    };
  }

  void remove() {
    stored = null;
  }
}
