package dev.sluice.sim.world;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates an operator who runs {@code drain --force} and {@code undrain --force} on one director,
 * for the director itself or for its site. {@code sluice simulate} uses it so that a planned drain
 * takes effect even if the daemon is down at that time.
 *
 * <p>It compares the drains that should apply with those that the director has confirmed. It sends
 * one command at a time, and repeats a command to which the daemon did not respond.
 */
final class SimulatedDrainOperator {
  private final SimulatedHost host;
  private final String site;
  private final SimulatedWorld world;
  private final BiConsumer<HandoverCommand, Runnable> commandSender;
  private final List<Fault> drains = new ArrayList<>();

  /**
   * Whether the director has confirmed a drain or an undrain. It is null while the last command has
   * had no response.
   */
  private @Nullable Boolean directorDrained = false;

  private @Nullable Boolean siteDrained = false;
  private boolean waiting;

  /**
   * Creates the operator of one host. {@code commandSender} submits a command, and runs the
   * callback when the response arrives.
   */
  SimulatedDrainOperator(
      SimulatedHost host, SimulatedWorld world, BiConsumer<HandoverCommand, Runnable> terminal) {
    this.commandSender = terminal;
    this.host = host;
    this.site = world.layout().siteOf(host.index());
    this.world = world;
  }

  void drain(Fault drainFault, boolean begins) {
    boolean _ = begins ? drains.add(drainFault) : drains.remove(drainFault);
    world.after(0, this::sendNextCommand);
  }

  /**
   * Updates the state after a change of the daemon, and returns whether the daemon can take
   * commands. A reboot clears the drain of the director, but the director learns of its site's
   * drain from its peers.
   */
  private boolean refreshDaemonState() {
    if (!host.powered()) {
      drains.removeIf(this::isForDirector);
      directorDrained = false;
    }
    boolean lives = host.runs() && !world.has(Fault.Kind.STOP, host);
    waiting &= lives;
    return lives && !host.frozen();
  }

  private boolean isForDirector(Fault drainFault) {
    return drainFault.kind() == Fault.Kind.DRAIN;
  }

  /**
   * Sends the next drain or undrain, if the confirmed state differs from the wanted one and no
   * command is pending.
   */
  void sendNextCommand() {
    if (!refreshDaemonState() || waiting) {
      return;
    }
    if (host.stopping()) {
      world.after(100 * SimulationTime.MILLI, this::sendNextCommand);
      return;
    }
    boolean director = drains.stream().anyMatch(this::isForDirector);
    boolean wholeSite = !drains.stream().allMatch(this::isForDirector);
    if (!Objects.equals(directorDrained, director)) {
      directorDrained = null;
      submitCommand(
          new HandoverCommand.DrainDirector(forced(director)), () -> directorDrained = director);
    } else if (!Objects.equals(siteDrained, wholeSite)) {
      siteDrained = null;
      submitCommand(
          new HandoverCommand.DrainSite(site, forced(wholeSite)), () -> siteDrained = wholeSite);
    }
  }

  private static DirectorOrder forced(boolean drained) {
    return new DirectorOrder(!drained, /* force= */ true, /* waits= */ false, /* dryRun= */ false);
  }

  private void submitCommand(HandoverCommand command, Runnable confirmed) {
    waiting = true;
    commandSender.accept(
        command,
        () -> {
          waiting = false;
          confirmed.run();
          world.after(0, this::sendNextCommand);
        });
  }
}
