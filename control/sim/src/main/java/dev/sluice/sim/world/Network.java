package dev.sluice.sim.world;

import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.cluster.Reach;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Story;
import java.net.InetAddress;
import java.util.List;

/** Who reaches whom under the faults of this moment. */
public final class Network implements Reach {
  /** Clients are behind so many gateways. */
  public static final int GATEWAYS = 2;

  /** In place of a gateway: the servers, which reach both sides of a split. */
  static final int SERVERS = GATEWAYS;

  private final Story story;
  private List<Fault> active = List.of();

  Network(Story story) {
    this.story = story;
  }

  void follow(long now) {
    active = story.faults().stream().filter(fault -> fault.overlaps(now, now)).toList();
  }

  @Override
  public boolean machines(Machine from, Machine to) {
    for (Fault fault : active) {
      if (fault.dropsSync(from.index(), to.index())) {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean adverts(Machine from, Machine to, String link) {
    for (Fault fault : active) {
      if (fault.dropsAdverts(from.index(), to.index())) {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean server(Machine from, InetAddress server) {
    for (Fault fault : active) {
      if (cutsOff(fault, from)
          || fault.hides(story.layout().servers().indexOf(server), from.index())) {
        return false;
      }
    }
    return true;
  }

  @Override
  public long answerNanos(InetAddress server) {
    return story.answerNanos();
  }

  /** Whether a gateway and a machine reach each other. */
  public boolean gateway(int gateway, Machine machine) {
    for (Fault fault : active) {
      boolean firstSide = machine.index() <= fault.director();
      if (cutsOff(fault, machine)
          || (fault.kind() == Fault.Kind.SPLIT
              && gateway != SERVERS
              && firstSide != (gateway == 0))) {
        return false;
      }
    }
    return machine.powered();
  }

  private static boolean cutsOff(Fault fault, Machine machine) {
    return fault.kind().cutsOff() && fault.director() == machine.index();
  }

  @Override
  public boolean isHealthy(InetAddress server) {
    for (Fault fault : active) {
      if (fault.kind() == Fault.Kind.SERVER_SHUTS_DOWN
          && story.layout().servers().get(fault.detail()).equals(server)) {
        return false;
      }
    }
    return true;
  }
}
