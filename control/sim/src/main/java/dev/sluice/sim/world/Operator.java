package dev.sluice.sim.world;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.director.port.Order;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Time;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Types {@code drain --force} and {@code undrain --force} at one director, one command at a time,
 * and again if the daemon was not there to answer.
 */
final class Operator {
  private final Machine machine;
  private final String site;
  private final World world;
  private final BiConsumer<Order, Runnable> terminal;
  private final List<Fault> drains = new ArrayList<>();

  /** What the director has confirmed; null: a command's answer never came. */
  private @Nullable Boolean directorDrained = false;

  private @Nullable Boolean siteDrained = false;
  private boolean waiting;

  /** {@code terminal} gives an order, and calls back when it is answered. */
  Operator(Machine machine, World world, BiConsumer<Order, Runnable> terminal) {
    this.terminal = terminal;
    this.machine = machine;
    this.site = world.layout().siteOf(machine.index());
    this.world = world;
  }

  void drain(Fault order, boolean begins) {
    boolean _ = begins ? drains.add(order) : drains.remove(order);
    world.after(0, this::follow);
  }

  /** A reboot forgets the order for the director; that for its site it learns from its peers. */
  private boolean followDaemon() {
    if (!machine.powered()) {
      drains.removeIf(this::isForDirector);
      directorDrained = false;
    }
    boolean lives = machine.runs() && !world.has(Fault.Kind.STOP, machine);
    waiting &= lives;
    return lives && !machine.frozen();
  }

  private boolean isForDirector(Fault order) {
    return order.kind() == Fault.Kind.DRAIN;
  }

  /** Gives the next command that is due. */
  void follow() {
    if (!followDaemon() || waiting) {
      return;
    }
    if (machine.stopping()) {
      world.after(100 * Time.MILLI, this::follow);
      return;
    }
    boolean director = drains.stream().anyMatch(this::isForDirector);
    boolean wholeSite = !drains.stream().allMatch(this::isForDirector);
    if (!Objects.equals(directorDrained, director)) {
      directorDrained = null;
      give(new Order.DrainDirector(forced(director)), () -> directorDrained = director);
    } else if (!Objects.equals(siteDrained, wholeSite)) {
      siteDrained = null;
      give(new Order.DrainSite(site, forced(wholeSite)), () -> siteDrained = wholeSite);
    }
  }

  private static DirectorOrder forced(boolean drained) {
    return new DirectorOrder(!drained, /* force= */ true, /* waits= */ false, /* dryRun= */ false);
  }

  private void give(Order order, Runnable confirmed) {
    waiting = true;
    terminal.accept(
        order,
        () -> {
          waiting = false;
          confirmed.run();
          world.after(0, this::follow);
        });
  }
}
