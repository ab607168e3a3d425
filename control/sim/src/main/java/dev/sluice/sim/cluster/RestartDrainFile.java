package dev.sluice.sim.cluster;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.RestartDrain;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.InstanceState;
import java.util.HashSet;
import java.util.Set;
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
    daemon.director.submitCommand(
        COMMAND,
        outcome -> {
          boolean refused =
              outcome instanceof HandoverCommand.Drained(var response)
                  && !response.result().tookEffect();
          stored = refused ? null : drain;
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
    return stored == null
        ? found
        : new DirectorInput.Restored(found.drain().afterRestartDrain(stored), found.siteOrders());
  }

  void remove() {
    stored = null;
  }
}
