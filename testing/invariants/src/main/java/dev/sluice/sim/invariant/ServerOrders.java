package dev.sluice.sim.invariant;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongPredicate;

/**
 * Derives from the operators' commands, and from the faults that delay them, whether a server is to
 * get new clients from a director. It knows one state for each server, so a story must not mix
 * drains, weights and removals of the same one.
 */
final class ServerOrders extends Witness implements Watcher {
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
   * What may apply to a server at some moment of a period.
   *
   * @param mayBeIn whether it may be free of orders
   * @param out the orders that may take it out
   */
  record Standing(boolean mayBeIn, List<ServiceChange> out) {
    boolean mayBe(Operation operation) {
      return out.stream().anyMatch(change -> change.operation() == operation);
    }
  }

  ServerOrders(World world) {
    super(world);
  }

  /** Whether a fault is such a command. */
  static boolean isOne(Fault fault) {
    return switch (fault.kind()) {
      case REMOVE_REAL, WEIGHT_ZERO, DRAIN_KEEPING, LOCAL_DRAIN, LOCAL_UNDRAIN -> true;
      default -> fault.kind().drainsServer();
    };
  }

  @Override
  public void changed(Machine machine, ServiceChange change, boolean local) {
    boolean shared =
        !local && layout.has(Option.SHARE_CHANGES) && !world.has(Kind.SHARING_OFF, machine);
    commands.add(new Command(machine.index(), change, !shared, world.now()));
  }

  Standing of(int director, VirtualServer.Key service, InetAddress server, long begin, long end) {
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
    return new Standing(in || arrived.isEmpty(), out);
  }

  /** Otherwise the clocks decide. */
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
        at -> at >= command.at + windows.margin && contact.isUp(command.director, director, at, at);
    return sent.test(by) || story.any(command.at, by, fault -> sent.test(fault.from() - 1));
  }

  private boolean mayBeForgotten(Command command, InetAddress server) {
    return story.any(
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
