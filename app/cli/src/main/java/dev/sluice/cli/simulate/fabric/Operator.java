package dev.sluice.cli.simulate.fabric;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.director.port.Order;
import dev.sluice.sim.cluster.Machine;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Types {@code drain --force} and {@code undrain --force} at one director, one command at a time,
 * and again if the daemon was not there to answer.
 */
final class Operator {
  private final Machine machine;
  private final String site;
  private final World world;
  private final BooleanSupplier daemonRuns;
  private final List<Fault> drains = new ArrayList<>();

  /** What the director has confirmed; null: a command's answer never came. */
  private @Nullable Boolean directorDrained = false;

  private @Nullable Boolean siteDrained = false;
  private boolean waiting;

  Operator(Machine machine, String site, World world, BooleanSupplier daemonRuns) {
    this.daemonRuns = daemonRuns;
    this.machine = machine;
    this.site = site;
    this.world = world;
  }

  void drain(Fault order, boolean begins) {
    boolean _ = begins ? drains.add(order) : drains.remove(order);
  }

  void daemonEnded() {
    waiting = false;
  }

  /** A reboot forgets the order for the director; that for its site it learns from its peers. */
  void rebooted() {
    daemonEnded();
    drains.removeIf(this::isForDirector);
    directorDrained = false;
  }

  private boolean isForDirector(Fault order) {
    return order.who().equals(machine.name());
  }

  /** Gives the next command that is due. */
  void follow() {
    if (waiting || !daemonRuns.getAsBoolean()) {
      return;
    }
    if (machine.stopping()) {
      world.after(100 * Delays.MILLI, this::follow);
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
    return new DirectorOrder(!drained, true, false, false);
  }

  private void give(Order order, Runnable confirmed) {
    waiting = true;
    machine.order(
        order,
        _ -> {
          waiting = false;
          confirmed.run();
          world.after(0, this::follow);
        });
  }
}
