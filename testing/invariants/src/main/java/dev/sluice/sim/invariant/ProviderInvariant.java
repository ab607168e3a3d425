package dev.sluice.sim.invariant;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;

/** Judges each call to the provider of a floating address. */
final class ProviderInvariant extends Witness implements Watcher {
  /** More calls than this in ten seconds would soon use up a rate limit. */
  private static final int MOST_CALLS = 60;

  private static final long WINDOW_NANOS = 10 * Time.SECOND;

  private final Findings findings;
  private final Caller[] callers;

  /** One daemon. */
  private static final class Caller {
    final Queue<Long> calls = new ArrayDeque<>();
    boolean calling;
    boolean toldMaster;
    long pausedUntil;
  }

  ProviderInvariant(World world, Findings findings) {
    super(world);
    this.findings = findings;
    this.callers = world.machines().stream().map(_ -> new Caller()).toArray(Caller[]::new);
    world
        .provider()
        .onMove(to -> {
          if (!world.isMaster(to, followed())) {
            findings.reach(Findings.Landmark.FLOATING_ADDRESS_TAKEN_LATE);
          }
        });
  }

  private InetAddress followed() {
    return layout.virtualAddresses().getFirst();
  }

  @Override
  public void input(Machine machine, Input input) {
    Caller caller = callers[machine.index()];
    switch (input) {
      case Input.Restored _ -> callers[machine.index()] = new Caller();
      case Input.Vrrp(VrrpStatus status) ->
          caller.toldMaster =
              status.instances().stream()
                  .anyMatch(one ->
                      one.state() == VrrpState.MASTER && one.addresses().contains(followed()));
      case Input.ProviderAnswered(long _, ProviderAnswer answer) -> {
        caller.calling = false;
        if (answer instanceof ProviderAnswer.Refused refused) {
          // Less the skew of the machine's clock.
          caller.pausedUntil = world.now() + refused.retryAfter().toNanos() * 99 / 100;
        }
      }
      default -> {}
    }
  }

  @Override
  public void called(Machine machine, Effect.CallProvider call, Consumer<ProviderAnswer> answer) {
    Caller caller = callers[machine.index()];
    findings.apply(Invariant.PROVIDER);
    caller.calls.add(world.now());
    caller.calls.removeIf(at -> at < world.now() - WINDOW_NANOS);
    demand(!caller.calling, machine, "begins a call while another one runs");
    demand(
        caller.toldMaster || call.call() != ProviderCall.TAKE,
        machine,
        "takes the address as a backup");
    demand(world.now() >= caller.pausedUntil, machine, "calls before the provider's pause is over");
    demand(caller.calls.size() <= MOST_CALLS, machine, "calls the provider too often");
    caller.calling = true;
  }

  private static void demand(boolean holds, Machine machine, String otherwise) {
    if (!holds) {
      throw new Violation(Invariant.PROVIDER, machine + " " + otherwise);
    }
  }
}
