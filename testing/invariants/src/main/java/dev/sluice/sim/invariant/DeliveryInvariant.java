package dev.sluice.sim.invariant;

import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.director.handover.ShutdownHandoverRules;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#DELIVERY}: a director's VRRP role fits what the cloud provider has
 * reported about the floating IP. A director preempts only after a probe of the provider has
 * passed, steps down if its moves are denied, and stops only after the address has moved or the
 * wait for that is over. {@link InvariantChecker} creates one instance per run, which is used only
 * on the simulation's thread.
 */
final class DeliveryInvariant extends AbstractChecker implements SimulationWatcher {
  /** The number of denied moves, one interval apart, within which a master has to resign. */
  private static final int MAX_DENIALS = 4;

  private final RunCoverage coverage;
  private final DaemonState[] daemons;

  /** The last master that stepped down after a failed move, or null if none did. */
  private @Nullable SimulatedHost lastToStepDown;

  private boolean spoiledUpgrade;

  /**
   * What one daemon has learned from the provider and from VRRP. {@code here} and {@code elsewhere}
   * say where the provider last reported the address.
   */
  private static final class DaemonState {
    FloatingIpOperation call = FloatingIpOperation.READ;
    boolean mayPreempt;
    boolean here;
    boolean elsewhere;
    boolean master;
    boolean hasResigned;
    int denials;
    boolean moveFailed;
    long leftAt = SimulationTime.NEVER;
    long stopRequestedAt = SimulationTime.NEVER;

    /** Whether the daemon has stayed MASTER without resigning since the request to stop. */
    boolean staysMasterWhileStopping;

    /**
     * Whether the provider has named this director as the holder during its current term as MASTER.
     */
    boolean confirmed;

    /** Whether the daemon's last resignation followed a failed move. */
    boolean compelled;
  }

  DeliveryInvariant(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
    this.daemons = world.hosts().stream().map(_ -> new DaemonState()).toArray(DaemonState[]::new);
  }

  private InetAddress floatingVip() {
    return layout.virtualAddresses().getFirst();
  }

  /** Returns whether the floating IP has given a daemon a reason to step down. */
  boolean mayStepDown(SimulatedHost host) {
    DaemonState daemon = daemons[host.index()];
    return daemon.moveFailed || daemon.stopRequestedAt != SimulationTime.NEVER;
  }

  /**
   * Returns whether a master may resign without a fitness test of its successor, because the
   * provider does not send it the clients. If the master's last read from the provider says
   * otherwise, the master is only guessing, which does not justify a successor without servers.
   */
  boolean isForcedToResign(SimulatedHost master, boolean successorHasServers) {
    DaemonState daemon = daemons[master.index()];
    return daemon.compelled && (successorHasServers || !daemon.here);
  }

  /**
   * Returns whether the successor of a master that had to step down was upgraded, and so had no
   * peer to hand over to.
   */
  boolean hasSpoiledUpgrade() {
    return spoiledUpgrade;
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (begins
        && fault.isUpgrade()
        && lastToStepDown != null
        && lastToStepDown.index() != fault.director()) {
      spoiledUpgrade |= daemons[fault.director()].master;
    }
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    if (effect instanceof DirectorEffect.MoveInstances it) {
      DaemonState daemon = daemons[host.index()];
      daemon.compelled =
          it.move() == DirectorEffect.MoveInstances.Move.STEP_DOWN
              && daemon.moveFailed
              && !daemon.confirmed;
      lastToStepDown = daemon.compelled ? host : lastToStepDown;
    }
  }

  private boolean floats() {
    return layout.has(ClusterLayout.Option.FLOATING_ADDRESS);
  }

  @Override
  public void providerCalled(
      SimulatedHost host, DirectorEffect.CallProvider call, Consumer<FloatingIpResponse> answer) {
    daemons[host.index()].call = call.call();
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    // A sync group may be drawn along by its other member.
    if (floats()
        && action instanceof VrrpAction.StateChanged changed
        && changed.to() == VrrpState.MASTER
        && changed.cause().startsWith("preempted")
        && !changed.cause().contains("sync group")
        && host.addresses(instance).contains(floatingVip())) {
      demand(daemons[host.index()].mayPreempt, host, "preempts before any probe has passed");
    }
  }

  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    if (!floats()) {
      return;
    }
    DaemonState daemon = daemons[host.index()];
    switch (input) {
      case DirectorInput.Restored _ -> daemons[host.index()] = new DaemonState();
      case DirectorInput.Vrrp(VrrpStatus status) ->
          status.instances().stream()
              .filter(one -> one.addresses().contains(floatingVip()))
              .forEach(one -> onState(daemon, one));
      case DirectorInput.ProviderResponded(long _, FloatingIpResponse answer) ->
          onProviderResponse(host, daemon, answer);
      case DirectorInput.StopRequested _ -> {
        daemon.stopRequestedAt = world.now();
        daemon.staysMasterWhileStopping = daemon.master && daemon.here;
      }
      case DirectorInput.Stopping _ -> onStop(host, daemon);
      default -> {}
    }
  }

  private void onState(DaemonState daemon, VrrpStatus.Instance instance) {
    boolean master = instance.state() == VrrpState.MASTER;
    daemon.leftAt = master ? SimulationTime.NEVER : daemon.master ? world.now() : daemon.leftAt;
    daemon.master = master;
    daemon.confirmed &= master;
    daemon.staysMasterWhileStopping &= master && !instance.resigning();
    daemon.hasResigned |= instance.resigning() || daemon.leftAt != SimulationTime.NEVER;
  }

  private void onProviderResponse(
      SimulatedHost host, DaemonState daemon, FloatingIpResponse answer) {
    switch (answer) {
      case FloatingIpResponse.Holder read -> {
        daemon.here = read.self().equals(read.holder());
        daemon.elsewhere = !daemon.here && read.holder() != null;
        daemon.confirmed = daemon.here && daemon.master;
        daemon.mayPreempt |= daemon.here;
        daemon.leftAt = daemon.elsewhere ? SimulationTime.NEVER : daemon.leftAt;
        daemon.staysMasterWhileStopping &= daemon.here;
      }
      case FloatingIpResponse.Done _ ->
          daemon.mayPreempt |= daemon.call == FloatingIpOperation.CHECK;
      case FloatingIpResponse.Refused refused -> {
        daemon.moveFailed |= daemon.call == FloatingIpOperation.TAKE;
        // With connection sync, the master rightly stays while no peer is ready.
        if (daemon.call == FloatingIpOperation.TAKE
            && refused.reason() == FloatingIpResponse.Reason.DENIED
            && daemon.elsewhere
            && !layout.has(ClusterLayout.Option.CONNECTION_SYNC)) {
          demand(daemon.hasResigned || ++daemon.denials <= MAX_DENIALS, host, "does not give way");
        }
      }
    }
  }

  private void onStop(SimulatedHost host, DaemonState daemon) {
    if (daemon.here
        && !hasPassed(daemon.stopRequestedAt, ShutdownHandoverRules.PROVIDER_TIMEOUT.toNanos())) {
      FloatingAddress block = host.setup().configuration().floatingAddresses().getFirst();
      demand(
          !daemon.staysMasterWhileStopping
              && (daemon.leftAt == SimulationTime.NEVER
                  || hasPassed(daemon.leftAt, block.switchoverWait().toNanos())),
          host,
          "stops while the provider sends it the clients");
    }
  }

  /** Returns whether the time has passed, allowing 1% for the skew of the host's clock. */
  private boolean hasPassed(long since, long nanos) {
    return world.now() - since >= nanos * 99 / 100;
  }

  private void demand(boolean holds, SimulatedHost host, String otherwise) {
    coverage.recordApplied(Invariant.DELIVERY);
    if (!holds) {
      throw new Violation(Invariant.DELIVERY, host + " " + otherwise);
    }
  }
}
