package dev.sluice.sim.world;

import dev.sluice.announce.RouteClass;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Bgp;
import java.net.InetAddress;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the routers believe of a director. A link is lost in silence, which is the slower case: its
 * routes stay until BFD's time is over.
 */
public final class RouterSession {
  private final Machine director;
  private final World world;
  private final Runnable onChange;
  private Map<InetAddress, RouteClass> routes = Map.of();
  private boolean linked = true;
  private boolean established = true;
  private long linkedSince;
  private long exportedAt;

  /** One that is established. */
  RouterSession(Machine director, World world, Runnable onChange) {
    this.director = director;
    this.world = world;
    this.onChange = onChange;
  }

  /** Null: the routers have no route by this director. */
  @Nullable RouteClass route(InetAddress address) {
    return routes.get(address);
  }

  public boolean linked() {
    return linked;
  }

  /** Since when {@link #linked} is as it is. */
  public long linkedSince() {
    return linkedSince;
  }

  /** When the last news left for the routers. */
  public long exportedAt() {
    return exportedAt;
  }

  void link(boolean up) {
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
            world.watchers.session(director, up);
            learn(Map.of());
            export();
          }
        });
  }

  /** Tells the routers what the devices hold, if it can. */
  void export() {
    if (linked && established) {
      exportedAt = world.now();
      Map<InetAddress, RouteClass> sent = Map.copyOf(director.announced());
      world.after(
          Bgp.ROUTE_NANOS + world.story().physics().followNanos(),
          () -> learn(established ? sent : Map.of()));
    }
  }

  private void learn(Map<InetAddress, RouteClass> now) {
    routes = now;
    onChange.run();
  }
}
