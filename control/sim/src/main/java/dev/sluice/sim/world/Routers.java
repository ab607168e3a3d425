package dev.sluice.sim.world;

import dev.sluice.announce.RouteClass;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Time;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Routers with a BGP session to each director. They spread connections over the directors with the
 * best class, by a hash modulo their number: so a change moves most connections.
 */
final class Routers implements Paths {
  private static final long ROUTE_NANOS = 10 * Time.MILLI;

  /** Until they miss a director that has gone, and until one that is back has its session. */
  private static final long SESSION_NANOS = Time.SECOND;

  private final World world;
  private final InetAddress address;
  private final boolean[] established;
  private final List<@Nullable RouteClass> routes;
  private List<Machine> best = List.of();

  Routers(World world) {
    this.world = world;
    this.address = world.layout().virtualAddresses().getFirst();
    this.established = new boolean[world.layout().directors()];
    this.routes = new ArrayList<>(Collections.nCopies(established.length, null));
    Arrays.fill(established, true);
  }

  @Override
  public void routesChanged(Machine machine) {
    if (established[machine.index()] && world.network().gateway(0, machine)) {
      RouteClass exported = machine.announced().get(address);
      world.after(ROUTE_NANOS, () -> learn(machine, exported));
    }
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (fault.kind().cutsOff() || fault.kind() == Fault.Kind.POWER_CUT) {
      Machine machine = world.machines().get(fault.director());
      world.after(
          SESSION_NANOS,
          () -> {
            established[machine.index()] = world.network().gateway(0, machine);
            learn(machine, machine.announced().get(address));
          });
    }
  }

  private void learn(Machine machine, @Nullable RouteClass exported) {
    routes.set(machine.index(), established[machine.index()] ? exported : null);
    RouteClass first = routes.stream().filter(Objects::nonNull).sorted().findFirst().orElse(null);
    List<Machine> next =
        world.machines().stream()
            .filter(one -> first != null && routes.get(one.index()) == first)
            .toList();
    if (!next.equals(best)) {
      best = next;
      world.clients().pathsChanged();
    }
  }

  @Override
  public @Nullable Machine via(Connection connection) {
    return best.isEmpty() ? null : best.get(connection.number() % best.size());
  }
}
