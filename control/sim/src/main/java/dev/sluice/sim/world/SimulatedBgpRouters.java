package dev.sluice.sim.world;

import dev.sluice.announce.RouteClass;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.Fault;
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
 * Simulates the routers in front of directors that announce their VIPs by BGP. For each VIP, the
 * routers use only the routes of the best available route class (preference). They spread the
 * clients evenly over the sites that have such a route, and within a site over its directors, as
 * ECMP does.
 */
public final class SimulatedBgpRouters implements ClientPathSelector {
  private final SimulatedWorld world;
  private final List<SimulatedBgpSession> sessions;
  private final Map<InetAddress, List<Share>> shares = new HashMap<>();

  /**
   * The fraction of an address's clients that a director gets, from 0 to 1, and the class of its
   * route.
   */
  public record Share(SimulatedHost director, RouteClass of, double part) {}

  SimulatedBgpRouters(SimulatedWorld world) {
    this.world = world;
    this.sessions =
        world.hosts().stream()
            .map(one -> new SimulatedBgpSession(one, world, this::reroute))
            .toList();
  }

  public SimulatedBgpSession sessionOf(SimulatedHost host) {
    return sessions.get(host.index());
  }

  @Override
  public void routesChanged(SimulatedHost host) {
    sessionOf(host).export();
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    SimulatedHost host = world.hosts().get(fault.director());
    sessionOf(host).setLinkUp(world.network().hasUplink(host));
  }

  private void reroute() {
    shares.clear();
    world.clients().pathsChanged();
    world.watchers.rerouted();
  }

  /**
   * Returns how the clients of an address are divided among the directors. The list is empty if
   * there is no route.
   */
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
    Map<String, List<SimulatedHost>> sites = new LinkedHashMap<>();
    for (SimulatedHost host : world.hosts()) {
      if (sessionOf(host).route(address) == best) {
        sites
            .computeIfAbsent(world.layout().siteOf(host.index()), _ -> new ArrayList<>())
            .add(host);
      }
    }
    return sites.values().stream()
        .flatMap(site ->
            site.stream().map(one -> new Share(one, best, 1.0 / sites.size() / site.size())))
        .toList();
  }

  @Override
  public @Nullable SimulatedHost via(SimulatedClientConnection connection) {
    List<Share> all = shares(connection.address());
    if (connection.flowHash.isEmpty()) {
      // Modulo-N hashing is the hard case: a change moves most connections.
      return all.isEmpty() ? null : all.get(connection.number() % all.size()).director;
    }
    double upTo = 0;
    for (Share share : all) {
      upTo += share.part;
      if (connection.flowHash.getAsDouble() < upTo) {
        return share.director;
      }
    }
    return null;
  }
}
