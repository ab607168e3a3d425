package dev.sluice.sim.invariant;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongPredicate;

/**
 * Records the operators' commands about real servers (drain, maintenance, weight, removal), and
 * derives whether a director should give a server new clients. Faults delay shared commands or make
 * directors forget them, so the result is a set of possible states.
 *
 * <p>The log keeps one state for each server, so a scenario must not mix drains, weights and
 * removals of the same server. {@link InvariantChecker} creates one instance per run, which is used
 * only on the simulation's thread.
 */
final class ServerCommandLog extends AbstractChecker implements SimulationWatcher {
  private final List<Command> commands = new ArrayList<>();

  private record Command(int director, ServiceChange change, boolean local, long at) {
    boolean takesOut() {
      return switch (change.operation()) {
        case DRAIN, MAINTENANCE, REMOVE -> true;
        case SET -> Objects.equals(change.weight(), 0);
        case UNDRAIN, ADD, RESET, BLOCK, UNBLOCK -> false;
      };
    }

    boolean concerns(VirtualServer.Key service, InetAddress server) {
      return (change.service() == null || change.service().equals(service.toString()))
          && (Addresses.text(server).equals(change.real())
              || Addresses.endpoint(server, service.port()).equals(change.real()));
    }
  }

  /**
   * The states that a server may have had on one director at some moment of a period.
   *
   * @param mayBeIn whether the server may have been in service, with no command taking it out
   * @param out the commands that may have taken the server out
   */
  record PossibleState(boolean mayBeIn, List<ServiceChange> out) {
    boolean mayBe(Operation operation) {
      return out.stream().anyMatch(change -> change.operation() == operation);
    }
  }

  ServerCommandLog(SimulatedWorld world) {
    super(world);
  }

  /** Returns whether a fault of the scenario is a command about a real server. */
  static boolean isServerCommand(Fault fault) {
    return switch (fault.kind()) {
      case REMOVE_REAL, WEIGHT_ZERO, DRAIN_KEEPING, LOCAL_DRAIN, LOCAL_UNDRAIN -> true;
      default -> fault.kind().drainsServer();
    };
  }

  @Override
  public void overrideApplied(SimulatedHost host, ServiceChange change, boolean local) {
    boolean shared =
        !local && layout.has(Option.SHARE_CHANGES) && !world.has(Kind.SHARING_OFF, host);
    commands.add(new Command(host.index(), change, !shared, world.now()));
  }

  PossibleState of(
      int director, VirtualServer.Key service, InetAddress server, long begin, long end) {
    boolean in = false;
    List<ServiceChange> out = new ArrayList<>();
    List<Command> arrived = new ArrayList<>();
    for (Command command : commands.reversed()) {
      if (command.at > end
          || (command.local && command.director != director)
          || !command.concerns(service, server)) {
        continue;
      }
      if (arrived.stream().noneMatch(later -> replaces(later, command))) {
        in |= !command.takesOut() || mayBeSetAside(command);
        if (command.takesOut()) {
          out.add(command.change);
        }
      }
      if (hasArrived(command, director, begin) && !mayBeForgotten(command, server)) {
        arrived.add(command);
      }
    }
    return new PossibleState(in || arrived.isEmpty(), out);
  }

  /**
   * Returns whether the later command certainly replaces the earlier one. If neither knew of the
   * other, the directors' clocks decide.
   */
  private boolean replaces(Command later, Command earlier) {
    return earlier.local || hasArrived(earlier, later.director, later.at);
  }

  private boolean mayBeSetAside(Command command) {
    return commands.stream().anyMatch(one -> one.change.keep() != null)
        && commands.stream()
            .anyMatch(other ->
                other.takesOut()
                    && !other.local
                    && !hasArrived(other, command.director, command.at)
                    && !hasArrived(command, other.director, other.at));
  }

  private boolean hasArrived(Command command, int director, long by) {
    if (command.director == director) {
      return command.at <= by;
    }
    boolean everySite =
        switch (command.change.operation()) {
          case DRAIN, MAINTENANCE, UNDRAIN, BLOCK, UNBLOCK -> true;
          case SET, ADD, REMOVE, RESET -> false;
        };
    if (!everySite && !layout.siteOf(director).equals(layout.siteOf(command.director))) {
      return false;
    }
    LongPredicate sent =
        at ->
            at >= command.at + windows.margin
                && connectivity.isUp(command.director, director, at, at);
    return sent.test(by) || scenario.any(command.at, by, fault -> sent.test(fault.from() - 1));
  }

  private boolean mayBeForgotten(Command command, InetAddress server) {
    return scenario.any(
        command.at - windows.margin,
        world.now(),
        fault ->
            fault.losesDisk()
                || fault.kind() == Kind.DISK_FULL
                || fault.kind() == Kind.SHARING_OFF
                || (fault.kind() == Kind.SERVER_REMOVED
                    && layout.servers().get(fault.detail()).equals(server)));
  }
}
