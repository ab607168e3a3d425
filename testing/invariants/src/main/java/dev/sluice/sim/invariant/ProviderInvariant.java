package dev.sluice.sim.invariant;

import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Checks {@link Invariant#PROVIDER} for each call to the cloud provider of a floating IP. Only a
 * master takes the address, and a daemon makes one call at a time, respects the provider's retry
 * delay, and stays within the rate limit. {@link InvariantChecker} creates one instance per run,
 * which is used only on the simulation's thread.
 */
final class ProviderInvariant extends AbstractChecker implements SimulationWatcher {
  /** More calls than this in ten seconds would soon use up a rate limit. */
  private static final int MAX_CALLS_PER_WINDOW = 60;

  private static final long WINDOW_NANOS = 10 * SimulationTime.SECOND;

  private final RunCoverage coverage;
  private final Caller[] callers;

  /** One daemon. */
  private static final class Caller {
    final Queue<Long> calls = new ArrayDeque<>();
    boolean calling;
    boolean knowsItIsMaster;
    long pausedUntil;
  }

  ProviderInvariant(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
    this.callers = world.hosts().stream().map(_ -> new Caller()).toArray(Caller[]::new);
    world
        .provider()
        .onMove(to -> {
          if (!world.isMaster(to, floatingVip())) {
            coverage.recordReached(RunCoverage.CoveragePoint.FLOATING_ADDRESS_TAKEN_LATE);
          }
        });
  }

  private InetAddress floatingVip() {
    return layout.virtualAddresses().getFirst();
  }

  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    Caller caller = callers[host.index()];
    switch (input) {
      case DirectorInput.Restored _ -> callers[host.index()] = new Caller();
      case DirectorInput.Vrrp(VrrpStatus status) ->
          caller.knowsItIsMaster =
              status.instances().stream()
                  .anyMatch(one ->
                      one.state() == VrrpState.MASTER && one.addresses().contains(floatingVip()));
      case DirectorInput.ProviderResponded(long _, FloatingIpResponse answer) -> {
        caller.calling = false;
        if (answer instanceof FloatingIpResponse.Refused refused) {
          // Less the skew of the machine's clock.
          caller.pausedUntil = world.now() + refused.retryAfter().toNanos() * 99 / 100;
        }
      }
      default -> {}
    }
  }

  @Override
  public void providerCalled(
      SimulatedHost host, DirectorEffect.CallProvider call, Consumer<FloatingIpResponse> answer) {
    Caller caller = callers[host.index()];
    coverage.recordApplied(Invariant.PROVIDER);
    caller.calls.add(world.now());
    caller.calls.removeIf(at -> at < world.now() - WINDOW_NANOS);
    demand(!caller.calling, host, "begins a call while another one runs");
    demand(
        caller.knowsItIsMaster || call.call() != FloatingIpOperation.TAKE,
        host,
        "takes the address as a backup");
    demand(world.now() >= caller.pausedUntil, host, "calls before the provider's pause is over");
    demand(caller.calls.size() <= MAX_CALLS_PER_WINDOW, host, "calls the provider too often");
    caller.calling = true;
  }

  private static void demand(boolean holds, SimulatedHost host, String otherwise) {
    if (!holds) {
      throw new Violation(Invariant.PROVIDER, host + " " + otherwise);
    }
  }
}
