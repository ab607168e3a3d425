package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.VrrpState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An instance in a {@link VrrpRouter}: its machine, its state, and what is counted about it. */
final class InstanceSlot extends DeadlineQueue.Entry {
  final ContestDetector contests = new ContestDetector();
  VrrpMachine machine;
  InstanceState state;
  @Nullable RunningGroup group;
  long terms;
  long recoveries;

  InstanceSlot(VrrpMachine machine, InstanceState state) {
    this.machine = machine;
    this.state = state;
  }

  @Override
  String name() {
    return machine.settings().name();
  }

  void rename(String name) {
    machine = new VrrpMachine(machine.settings().named(name));
  }

  /** Gives the machine an event and keeps its new state. */
  List<Action> step(MachineEvent event, long nowNanos) {
    VrrpMachine.Step step = machine.on(state, event, nowNanos);
    if (state.kind() != step.state().kind()) {
      terms += step.state().kind() == VrrpState.MASTER ? 1 : 0;
      recoveries += state.kind() == VrrpState.FAULT ? 1 : 0;
    }
    state = step.state();
    return step.actions();
  }
}
