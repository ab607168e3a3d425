package dev.sluice.sim.world;

import dev.sluice.announce.RouteClass;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Routers with a BGP session to each director. They take the best class there is, and spread
 * clients evenly over the sites that have it, and within a site over its directors.
 */
public final class Routers implements Paths {
  private final World world;
  private final List<RouterSession> sessions;
  private final Map<InetAddress, List<Share>> shares = new HashMap<>();

  /** The part of an address's clients that a director gets, 0 to 1. */
  public record Share(Machine director, RouteClass of, double part) {}

  Routers(World world) {
    this.world = world;
    this.sessions =
        world.machines().stream().map(one -> new RouterSession(one, world, this::reroute)).toList();
  }

  public RouterSession sessionOf(Machine machine) {
    return sessions.get(machine.index());
  }

  @Override
  public void routesChanged(Machine machine) {
    sessionOf(machine).export();
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    Machine machine = world.machines().get(fault.director());
    sessionOf(machine).link(world.network().uplink(machine));
  }

  private void reroute() {
    shares.clear();
    world.clients().pathsChanged();
    world.watchers.rerouted();
  }

  /** Empty: there is no route. */
  public List<Share> shares(InetAddress address) {
    return shares.computeIfAbsent(address, this::spread);
  }

  private List<Share> spread(InetAddress address) {
    RouteClass best =
        sessions.stream()
            .map(session -> session.route(address))
            .filter(Objects::nonNull)
            .min(Comparator.comparingInt(RouteClass::metric))
            .orElse(RouteClass.UP);
    Map<String, List<Machine>> sites = new LinkedHashMap<>();
    for (Machine machine : world.machines()) {
      if (sessionOf(machine).route(address) == best) {
        sites
            .computeIfAbsent(world.layout().siteOf(machine.index()), _ -> new ArrayList<>())
            .add(machine);
      }
    }
    return sites.values().stream()
        .flatMap(site ->
            site.stream().map(one -> new Share(one, best, 1.0 / sites.size() / site.size())))
        .toList();
  }

  @Override
  public @Nullable Machine via(Connection connection) {
    List<Share> all = shares(connection.address());
    if (connection.position.isEmpty()) {
      // Modulo-N hashing is the hard case: a change moves most connections.
      return all.isEmpty() ? null : all.get(connection.number() % all.size()).director;
    }
    double upTo = 0;
    for (Share share : all) {
      upTo += share.part;
      if (connection.position.getAsDouble() < upTo) {
        return share.director;
      }
    }
    return null;
  }
}
