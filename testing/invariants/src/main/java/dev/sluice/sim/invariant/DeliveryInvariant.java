package dev.sluice.sim.invariant;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.director.handover.StopRules;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.machine.Action;
import java.net.InetAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Judges a director's role by what the provider of its floating address has told it. */
final class DeliveryInvariant extends Witness implements Watcher {
  /** Denied moves, an interval apart, after which a master has had time to offer its role. */
  private static final int MOST_DENIALS = 4;

  private final Findings findings;
  private final Knowledge[] daemons;

  /** The last master that gave way after a failed move; null: none has. */
  private @Nullable Machine gaveWay;

  private boolean spoiledUpgrade;

  /** Of one daemon. */
  private static final class Knowledge {
    ProviderCall call = ProviderCall.READ;
    boolean mayPreempt;
    boolean here;
    boolean elsewhere;
    boolean master;
    boolean hasOffered;
    int denials;
    boolean moveFailed;
    long leftAt = Time.NEVER;
    long stopRequestedAt = Time.NEVER;

    /** It has been MASTER without an offer since the request to stop. */
    boolean clings;

    /** The provider has named it in its present term as MASTER. */
    boolean confirmed;

    /** Its last offer followed a failed move. */
    boolean compelled;
  }

  DeliveryInvariant(World world, Findings findings) {
    super(world);
    this.findings = findings;
    this.daemons = world.machines().stream().map(_ -> new Knowledge()).toArray(Knowledge[]::new);
  }

  private InetAddress followed() {
    return layout.virtualAddresses().getFirst();
  }

  /** Whether a daemon has had a reason to give way for its floating address. */
  boolean mayGiveWay(Machine machine) {
    Knowledge its = daemons[machine.index()];
    return its.moveFailed || its.stopRequestedAt != Time.NEVER;
  }

  /**
   * Whether a master's offer needs no test, as the provider does not send it the clients. If its
   * last read says otherwise, that is a guess, which does not justify a successor without servers.
   */
  boolean compels(Machine master, boolean successorHasServers) {
    Knowledge its = daemons[master.index()];
    return its.compelled && (successorHasServers || !its.here);
  }

  /** Whether a successor of such a master was upgraded, and so had no peer to hand over to. */
  boolean hasSpoiledUpgrade() {
    return spoiledUpgrade;
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (begins && fault.isUpgrade() && gaveWay != null && gaveWay.index() != fault.director()) {
      spoiledUpgrade |= daemons[fault.director()].master;
    }
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    if (effect instanceof Effect.MoveInstances it) {
      Knowledge its = daemons[machine.index()];
      its.compelled =
          it.move() == Effect.MoveInstances.Move.GIVE_WAY && its.moveFailed && !its.confirmed;
      gaveWay = its.compelled ? machine : gaveWay;
    }
  }

  private boolean floats() {
    return layout.has(Layout.Option.FLOATING_ADDRESS);
  }

  @Override
  public void called(Machine machine, Effect.CallProvider call, Consumer<ProviderAnswer> answer) {
    daemons[machine.index()].call = call.call();
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    // A sync group may be drawn along by its other member.
    if (floats()
        && action instanceof Action.StateChanged changed
        && changed.to() == VrrpState.MASTER
        && changed.cause().startsWith("preempted")
        && !changed.cause().contains("sync group")
        && machine.addresses(instance).contains(followed())) {
      demand(daemons[machine.index()].mayPreempt, machine, "preempts before any probe has passed");
    }
  }

  @Override
  public void input(Machine machine, Input input) {
    if (!floats()) {
      return;
    }
    Knowledge its = daemons[machine.index()];
    switch (input) {
      case Input.Restored _ -> daemons[machine.index()] = new Knowledge();
      case Input.Vrrp(VrrpStatus status) ->
          status.instances().stream()
              .filter(one -> one.addresses().contains(followed()))
              .forEach(one -> onState(its, one));
      case Input.ProviderAnswered(long _, ProviderAnswer answer) -> onAnswer(machine, its, answer);
      case Input.StopRequested _ -> {
        its.stopRequestedAt = world.now();
        its.clings = its.master && its.here;
      }
      case Input.Stopping _ -> onStop(machine, its);
      default -> {}
    }
  }

  private void onState(Knowledge its, VrrpStatus.Instance instance) {
    boolean master = instance.state() == VrrpState.MASTER;
    its.leftAt = master ? Time.NEVER : its.master ? world.now() : its.leftAt;
    its.master = master;
    its.confirmed &= master;
    its.clings &= master && !instance.offering();
    its.hasOffered |= instance.offering() || its.leftAt != Time.NEVER;
  }

  private void onAnswer(Machine machine, Knowledge its, ProviderAnswer answer) {
    switch (answer) {
      case ProviderAnswer.Holder read -> {
        its.here = read.self().equals(read.holder());
        its.elsewhere = !its.here && read.holder() != null;
        its.confirmed = its.here && its.master;
        its.mayPreempt |= its.here;
        its.leftAt = its.elsewhere ? Time.NEVER : its.leftAt;
        its.clings &= its.here;
      }
      case ProviderAnswer.Done _ -> its.mayPreempt |= its.call == ProviderCall.CHECK;
      case ProviderAnswer.Refused refused -> {
        its.moveFailed |= its.call == ProviderCall.TAKE;
        // With sync, it rightly stays while no peer is ready.
        if (its.call == ProviderCall.TAKE
            && refused.reason() == ProviderAnswer.Reason.DENIED
            && its.elsewhere
            && !layout.has(Layout.Option.CONNECTION_SYNC)) {
          demand(its.hasOffered || ++its.denials <= MOST_DENIALS, machine, "does not give way");
        }
      }
    }
  }

  private void onStop(Machine machine, Knowledge its) {
    if (its.here && !hasPassed(its.stopRequestedAt, StopRules.PROVIDER_LIMIT.toNanos())) {
      FloatingAddress block = machine.setup().configuration().floatingAddresses().getFirst();
      demand(
          !its.clings
              && (its.leftAt == Time.NEVER
                  || hasPassed(its.leftAt, block.switchoverWait().toNanos())),
          machine,
          "stops while the provider sends it the clients");
    }
  }

  /** Less the skew of the machine's clock. */
  private boolean hasPassed(long since, long nanos) {
    return world.now() - since >= nanos * 99 / 100;
  }

  private void demand(boolean holds, Machine machine, String otherwise) {
    findings.apply(Invariant.DELIVERY);
    if (!holds) {
      throw new Violation(Invariant.DELIVERY, machine + " " + otherwise);
    }
  }
}
