package dev.sluice.sim.world;

import dev.sluice.announce.RouteClass;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.BgpTiming;
import java.net.InetAddress;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The simulated BGP session between the routers and one director, with the routes that the routers
 * have learned over it. {@link SimulatedBgpRouters} has one session per director.
 *
 * <p>A route change reaches the routers after a short delay. A link always fails silently, which is
 * the slower case: the director's routes stay until BFD times out.
 */
public final class SimulatedBgpSession {
  private final SimulatedHost director;
  private final SimulatedWorld world;
  private final Runnable onChange;
  private Map<InetAddress, RouteClass> routes = Map.of();
  private boolean linked = true;
  private boolean established = true;
  private long linkedSince;
  private long exportedAt;

  /** Creates a session that is already established. */
  SimulatedBgpSession(SimulatedHost director, SimulatedWorld world, Runnable onChange) {
    this.director = director;
    this.world = world;
    this.onChange = onChange;
  }

  /**
   * Returns the class of the route that the routers have learned from this director for an address,
   * or null if they have none.
   */
  @Nullable RouteClass route(InetAddress address) {
    return routes.get(address);
  }

  /**
   * Returns whether the link between the director and the routers is up. The session follows with a
   * delay.
   */
  public boolean linked() {
    return linked;
  }

  /** Returns the time at which the link last went up or down. */
  public long linkedSince() {
    return linkedSince;
  }

  /** Returns when the last route update was sent to the routers. */
  public long exportedAt() {
    return exportedAt;
  }

  /**
   * Sets the link up or down. The session follows after the time for its setup or for failure
   * detection, unless the link changes again before that.
   */
  void setLinkUp(boolean up) {
    if (up == linked) {
      return;
    }
    long since = world.now();
    linked = up;
    linkedSince = since;
    if (up == established) {
      export();
      return;
    }
    world.after(
        up ? world.layout().bgp().sessionNanos() : world.layout().bgp().detectNanos(),
        () -> {
          if (linkedSince == since) {
            established = up;
            world.watchers.bgpSessionChanged(director, up);
            learn(Map.of());
            export();
          }
        });
  }

  /** Sends the director's announced addresses to the routers, if the session is up. */
  void export() {
    if (linked && established) {
      exportedAt = world.now();
      Map<InetAddress, RouteClass> sent = Map.copyOf(director.announced());
      world.after(
          BgpTiming.ROUTE_NANOS + world.scenario().physics().followNanos(),
          () -> learn(established ? sent : Map.of()));
    }
  }

  private void learn(Map<InetAddress, RouteClass> received) {
    routes = received;
    onChange.run();
  }
}
