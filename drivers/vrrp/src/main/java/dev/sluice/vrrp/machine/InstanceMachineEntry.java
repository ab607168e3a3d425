package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.VrrpState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The entry that a {@link VrrpRouter} keeps for one instance. It pairs the stateless {@link
 * VrrpMachine} with the instance's current {@link InstanceState}, and is also the instance's
 * element in the {@link DeadlineQueue}. Only the router's thread uses it.
 */
final class InstanceMachineEntry extends DeadlineQueue.Entry {
  final DualMasterDetector dualMasterDetector = new DualMasterDetector();
  VrrpMachine machine;
  InstanceState state;
  @Nullable SyncGroupState group;

  /** How often the instance has become MASTER or resumed as MASTER. */
  long masterTerms;

  /** How often the instance has left FAULT. */
  long recoveries;

  InstanceMachineEntry(VrrpMachine machine, InstanceState state) {
    this.machine = machine;
    this.state = state;
  }

  @Override
  String name() {
    return machine.settings().name();
  }

  void rename(String name) {
    machine = new VrrpMachine(machine.settings().withName(name));
  }

  /**
   * Passes an event to the state machine, stores the new state, and returns the resulting actions.
   */
  List<VrrpAction> step(VrrpMachineEvent event, long nowNanos) {
    VrrpMachine.Step step = machine.on(state, event, nowNanos);
    if (state.kind() != step.state().kind()) {
      masterTerms += step.state().kind() == VrrpState.MASTER ? 1 : 0;
      recoveries += state.kind() == VrrpState.FAULT ? 1 : 0;
    }
    state = step.state();
    return step.actions();
  }
}
