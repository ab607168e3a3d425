package dev.sluice.sim.world;

import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.cluster.Reach;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Who reaches whom under the faults of this moment. */
public final class Network implements Reach {
  /** Clients are behind so many gateways. */
  public static final int GATEWAYS = 2;

  /** In place of a gateway: the servers, which reach both sides of a split. */
  public static final int SERVERS = GATEWAYS;

  private final Story story;
  private final List<Fault> active = new ArrayList<>();

  /**
   * Under these faults. One for a whole site is one for each of its servers, so they can be many.
   */
  private final Map<Way, Boolean> reached = new HashMap<>();

  private record Way(Machine from, InetAddress server) {}

  Network(Story story) {
    this.story = story;
  }

  void turn(Fault fault, boolean begins) {
    boolean _ = begins ? active.add(fault) : active.remove(fault);
    reached.clear();
  }

  /** In the order in which they began. */
  List<Fault> active() {
    return active;
  }

  boolean has(Fault.Kind kind, Machine machine) {
    for (Fault fault : active) {
      if (fault.is(kind, machine.index())) {
        return true;
      }
    }
    return false;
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
  public boolean records() {
    return !story.layout().has(Layout.Option.NO_RECORDS);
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
  public boolean filtersProtocol(Machine from, Machine to) {
    for (Fault fault : active) {
      if (fault.filtersProtocol(from.index(), to.index())) {
        return true;
      }
    }
    return false;
  }

  @Override
  public boolean server(Machine from, InetAddress server) {
    return active.isEmpty()
        || reached.computeIfAbsent(
            new Way(from, server), _ -> reaches(from, story.layout().servers().indexOf(server)));
  }

  @Override
  public boolean refuses(Machine from, InetAddress address) {
    int server = story.layout().servers().indexOf(address);
    return !server(from, address)
        && active.stream()
            .filter(fault -> cutsOff(fault, from) || fault.hides(server, from.index()))
            .allMatch(Fault::refuses);
  }

  private boolean reaches(Machine from, int server) {
    for (Fault fault : active) {
      if (cutsOff(fault, from) || fault.hides(server, from.index())) {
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
          || fault.is(Fault.Kind.UPLINK, machine.index())
          || (fault.kind() == Fault.Kind.SPLIT
              && gateway != SERVERS
              && firstSide != (gateway == 0))) {
        return false;
      }
    }
    return machine.linked();
  }

  /** The same for a virtual address, which needs the interface of its instance. */
  boolean gateway(int gateway, Machine machine, InetAddress address) {
    for (Fault fault : active) {
      if (fault.is(Fault.Kind.TRACKED_LINK, machine.index())
          && isOn(machine, fault.subject(), address)) {
        return false;
      }
    }
    return gateway(gateway, machine);
  }

  private static boolean isOn(Machine machine, String device, InetAddress address) {
    return machine.setup().configuration().vrrpInstances().stream()
        .filter(instance -> device.equals(instance.interfaceName()))
        .flatMap(instance ->
            Stream.concat(
                instance.held().addresses().stream(), instance.held().excludedAddresses().stream()))
        .anyMatch(held -> held.address().equals(address));
  }

  /** Whether a machine has power and a link to the routers. */
  boolean uplink(Machine machine) {
    return !has(Fault.Kind.POWER_CUT, machine)
        && !has(Fault.Kind.UPLINK, machine)
        && active.stream().noneMatch(fault -> cutsOff(fault, machine));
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
