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
import dev.sluice.sim.world.Loss;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.machine.Action;
import java.net.InetAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Judges a director's role by what the provider of its floating address has told it. */
final class DeliveryInvariant implements Watcher {
  /** Denied moves, an interval apart, after which a master has had time to offer its role. */
  private static final int MOST_DENIALS = 4;

  private final World world;
  private final Findings findings;
  private final Knowledge[] daemons;

  /** The last master that gave way after a failed move; null: none has. */
  private @Nullable Machine gaveWay;

  /** It held the address by its last read, which was older than its term. */
  private boolean guessed;

  /** That master, if the address had been forced on it before. Its offer takes a moment. */
  private @Nullable Machine returning;

  private long returningSince;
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
  }

  DeliveryInvariant(World world, Findings findings) {
    this.world = world;
    this.findings = findings;
    this.daemons = world.machines().stream().map(_ -> new Knowledge()).toArray(Knowledge[]::new);
  }

  private InetAddress followed() {
    return world.layout().virtualAddresses().getFirst();
  }

  /** Whether a daemon has had a reason to give way for its floating address. */
  boolean mayGiveWay(Machine machine) {
    Knowledge its = daemons[machine.index()];
    return its.moveFailed || its.stopRequestedAt != Time.NEVER;
  }

  /**
   * Whether a director has had to take over untested, as the provider sends it the clients anyway.
   */
  private boolean wasForcedOn(Machine machine) {
    return gaveWay != null && gaveWay != machine;
  }

  /**
   * Whether a client failed at such a director, or after its upgrade as master without a fit peer.
   * A guess does not justify a successor without servers.
   */
  boolean explains(Loss loss) {
    Machine at = loss.at();
    return at != null
        && (spoiledUpgrade
            || (at == returning && world.now() < returningSince + 2 * world.layout().advertNanos())
            || (wasForcedOn(at) && !(guessed && loss.cause() == Loss.Cause.NO_SERVER)));
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (begins && fault.isUpgrade()) {
      spoiledUpgrade |=
          daemons[fault.director()].master && wasForcedOn(world.machines().get(fault.director()));
    }
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    if (effect instanceof Effect.MoveInstances it
        && it.move() == Effect.MoveInstances.Move.GIVE_WAY
        && daemons[machine.index()].moveFailed
        && !daemons[machine.index()].confirmed) {
      returning = wasForcedOn(machine) && !guessed ? machine : null;
      returningSince = world.now();
      gaveWay = machine;
      guessed = daemons[machine.index()].here;
    }
  }

  private boolean floats() {
    return world.layout().has(Layout.Option.FLOATING_ADDRESS);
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
            && !world.layout().has(Layout.Option.CONNECTION_SYNC)) {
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
