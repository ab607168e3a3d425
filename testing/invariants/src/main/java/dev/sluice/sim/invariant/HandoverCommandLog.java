package dev.sluice.sim.invariant;

import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the handover commands that operators give during a run (switchover, drain of a director,
 * drain of a site), and the responses. The invariants use the log to distinguish a planned move of
 * a VIP from a forced or unplanned one. {@link InvariantChecker} creates one instance per run,
 * which is used only on the simulation's thread.
 */
final class HandoverCommandLog extends AbstractChecker implements SimulationWatcher {
  /** The time after a response in which routers and gateways may still be following the move. */
  private static final long AFTERMATH = 200 * SimulationTime.MILLI;

  private final RunCoverage coverage;
  private final List<IssuedCommand> all = new ArrayList<>();

  /**
   * A command with its state. {@code isBack} means that it reverses an earlier one, as an undrain
   * does.
   */
  static final class IssuedCommand {
    final SimulatedHost host;
    final HandoverCommand command;
    final long at;
    long respondedAt = SimulationTime.NEVER;
    boolean refused;
    boolean done;

    /** Whether another daemon has started on its machine since. */
    boolean restarted;

    IssuedCommand(SimulatedHost host, HandoverCommand command, long at) {
      this.host = host;
      this.command = command;
      this.at = at;
    }

    boolean isForced() {
      return command.isForced();
    }

    boolean isBack() {
      return switch (command) {
        case HandoverCommand.Switchover it -> it.request().back();
        case HandoverCommand.DrainDirector it -> it.request().back();
        case HandoverCommand.DrainSite it -> it.request().back();
      };
    }
  }

  HandoverCommandLog(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
  }

  @Override
  public void commandSubmitted(SimulatedHost host, int number, HandoverCommand command) {
    all.add(new IssuedCommand(host, command, world.now()));
  }

  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    if (input instanceof DirectorInput.Restored) {
      all.forEach(issued -> issued.restarted |= issued.host == host);
    }
  }

  @Override
  public void commandCompleted(SimulatedHost host, int number, HandoverCommand.Outcome outcome) {
    IssuedCommand issued = all.get(number);
    issued.respondedAt = world.now();
    MoveResult result =
        switch (outcome) {
          case HandoverCommand.Switched it -> it.response().result();
          case HandoverCommand.Drained it -> it.response().result();
          case HandoverCommand.Failed _ -> null;
        };
    issued.done = result != null && result.hasMoved();
    issued.refused = result == MoveResult.REFUSED;
    if (!issued.isBack() && result == MoveResult.DONE) {
      coverage.recordReached(RunCoverage.CoveragePoint.HANDOVER_DONE);
    } else if (!issued.isBack() && issued.refused) {
      coverage.recordReached(RunCoverage.CoveragePoint.HANDOVER_REFUSED);
    }
  }

  /** Returns all commands so far that were not refused. */
  List<IssuedCommand> notRefused() {
    return all.stream().filter(issued -> !issued.refused).toList();
  }

  /** Returns the command with this sequence number. */
  IssuedCommand get(int number) {
    return all.get(number);
  }

  /**
   * Returns the time before which a command must have completed for routers and gateways to have
   * followed it by now.
   */
  private long followedUntil() {
    return world.now() - AFTERMATH - scenario.physics().followNanos();
  }

  private Stream<IssuedCommand> underWay() {
    return all.stream()
        .filter(issued -> !issued.refused && issued.respondedAt > followedUntil())
        .filter(issued -> issued.respondedAt != SimulationTime.NEVER || !diedWithItsDaemon(issued));
  }

  private boolean diedWithItsDaemon(IssuedCommand issued) {
    return (issued.restarted || !issued.host.runs())
        && scenario.any(
            issued.at - SimulationTime.SECOND,
            world.now(),
            fault -> fault.kind().restarts() && fault.director() == issued.host.index());
  }

  /**
   * Returns the command that is moving VIPs now, or null if there is none or if a running command
   * has {@code --force}.
   */
  @Nullable IssuedCommand planned() {
    return isForcing() ? null : underWay().findFirst().orElse(null);
  }

  /**
   * Returns whether another director carried out a command of its own while this command was being
   * evaluated.
   */
  boolean crossesAnother(IssuedCommand command, long until) {
    return all.stream()
        .filter(other -> other.host != command.host && other.at <= until)
        .anyMatch(other ->
            other.respondedAt > command.at - SimulationTime.SECOND
                && (other.respondedAt != SimulationTime.NEVER || !diedWithItsDaemon(other)));
  }

  /**
   * Returns whether a command with {@code --force} is moving VIPs now. Such a command has warned of
   * what it breaks.
   */
  boolean isForcing() {
    return underWay().anyMatch(IssuedCommand::isForced);
  }

  /**
   * Returns the completed drain of a director, or null if there is none or if another command may
   * have undone it.
   */
  @Nullable IssuedCommand drainOf(SimulatedHost host) {
    IssuedCommand drain = null;
    for (IssuedCommand issued : all) {
      if (issued.refused) {
        continue;
      }
      if (issued.isForced()
          || issued.command instanceof HandoverCommand.DrainSite
          || crossesAnother(issued, issued.respondedAt)) {
        return null;
      }
      if (issued.host == host) {
        boolean drains =
            issued.command instanceof HandoverCommand.DrainDirector && !issued.isBack();
        drain = drains && issued.done ? issued : null;
      }
    }
    return drain != null && drain.respondedAt < followedUntil() ? drain : null;
  }

  /**
   * Returns whether a director or its site is surely drained: a drain has succeeded before this
   * time, and no command that was given or still ran since its start may have undone it.
   */
  boolean isDrained(SimulatedHost host, long before) {
    List<IssuedCommand> commands = concerning(host);
    return commands.stream()
        .filter(drain -> !(drain.command instanceof HandoverCommand.Switchover))
        .filter(drain -> !drain.isBack() && drain.done && drain.respondedAt <= before)
        .anyMatch(drain ->
            commands.stream().noneMatch(other -> other.isBack() && other.respondedAt >= drain.at));
  }

  /** Returns the commands that were not refused, and are about this director or its site. */
  List<IssuedCommand> concerning(SimulatedHost host) {
    return notRefused().stream()
        .filter(issued ->
            issued.command instanceof HandoverCommand.DrainSite(String site, var _)
                ? site.equals(layout.siteOf(host.index()))
                : issued.host == host)
        .toList();
  }

  /** Returns a command to which a live daemon has not responded yet, or null if there is none. */
  @Nullable IssuedCommand firstPending() {
    return underWay()
        .filter(issued -> issued.respondedAt == SimulationTime.NEVER)
        .findFirst()
        .orElse(null);
  }
}
