package dev.sluice.sim.invariant;

import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Order;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The operators' orders of a run, and their answers. */
final class Orders extends Witness implements Watcher {
  /** After an answer routers and gateways may still be on their way. */
  private static final long AFTERMATH = 200 * Time.MILLI;

  private final Findings findings;
  private final List<Given> all = new ArrayList<>();

  /** An order. */
  static final class Given {
    final Machine machine;
    final Order order;
    final long at;
    long answeredAt = Time.NEVER;
    boolean refused;
    boolean done;

    /** Whether another daemon has started on its machine since. */
    boolean restarted;

    Given(Machine machine, Order order, long at) {
      this.machine = machine;
      this.order = order;
      this.at = at;
    }

    boolean isForced() {
      return switch (order) {
        case Order.Switchover it -> it.order().force();
        case Order.DrainDirector it -> it.order().force();
        case Order.DrainSite it -> it.order().force();
      };
    }

    boolean isBack() {
      return switch (order) {
        case Order.Switchover it -> it.order().back();
        case Order.DrainDirector it -> it.order().back();
        case Order.DrainSite it -> it.order().back();
      };
    }
  }

  Orders(World world, Findings findings) {
    super(world);
    this.findings = findings;
  }

  @Override
  public void ordered(Machine machine, int number, Order order) {
    all.add(new Given(machine, order, world.now()));
  }

  @Override
  public void input(Machine machine, Input input) {
    if (input instanceof Input.Restored) {
      all.forEach(given -> given.restarted |= given.machine == machine);
    }
  }

  @Override
  public void answered(Machine machine, int number, Order.Outcome outcome) {
    Given given = all.get(number);
    given.answeredAt = world.now();
    MoveResult result =
        switch (outcome) {
          case Order.Switched it -> it.answer().result();
          case Order.Drained it -> it.answer().result();
          case Order.Failed _ -> null;
        };
    given.done = result == MoveResult.DONE;
    given.refused = result == MoveResult.REFUSED;
    if (!given.isBack() && result == MoveResult.DONE) {
      findings.reach(Findings.Landmark.HANDOVER_DONE);
    } else if (!given.isBack() && given.refused) {
      findings.reach(Findings.Landmark.HANDOVER_REFUSED);
    }
  }

  /** The order with this number. */
  Given get(int number) {
    return all.get(number);
  }

  /** Routers and gateways have followed the orders that were answered before this time. */
  private long followedUntil() {
    return world.now() - AFTERMATH - story.physics().followNanos();
  }

  private Stream<Given> underWay() {
    return all.stream()
        .filter(given -> !given.refused && given.answeredAt > followedUntil())
        .filter(given -> given.answeredAt != Time.NEVER || !diedWithItsDaemon(given));
  }

  private boolean diedWithItsDaemon(Given given) {
    return (given.restarted || !given.machine.runs())
        && story.any(
            given.at - Time.SECOND,
            world.now(),
            fault -> fault.kind().restarts() && fault.director() == given.machine.index());
  }

  /** The order that moves addresses now; null: there is none, or one has {@code --force}. */
  @Nullable Given planned() {
    return isForcing() ? null : underWay().findFirst().orElse(null);
  }

  /** Whether another director carried out an order of its own while this one was judged. */
  boolean crossesAnother(Given order, long until) {
    return all.stream()
        .filter(other -> other.machine != order.machine && other.at <= until)
        .anyMatch(other ->
            other.answeredAt > order.at - Time.SECOND
                && (other.answeredAt != Time.NEVER || !diedWithItsDaemon(other)));
  }

  /** Whether an order with {@code --force} moves addresses now: it has said what breaks. */
  boolean isForcing() {
    return underWay().anyMatch(Given::isForced);
  }

  /** The drain of a director that is done, and that no other order may have undone; null: none. */
  @Nullable Given drainOf(Machine machine) {
    Given drain = null;
    for (Given given : all) {
      if (given.refused) {
        continue;
      }
      if (given.isForced()
          || given.order instanceof Order.DrainSite
          || crossesAnother(given, given.answeredAt)) {
        return null;
      }
      if (given.machine == machine) {
        boolean drains = given.order instanceof Order.DrainDirector && !given.isBack();
        drain = drains && given.done ? given : null;
      }
    }
    return drain != null && drain.answeredAt < followedUntil() ? drain : null;
  }

  /** An order that a living daemon has not answered; null: there is none. */
  @Nullable Given unanswered() {
    return underWay().filter(given -> given.answeredAt == Time.NEVER).findFirst().orElse(null);
  }
}
