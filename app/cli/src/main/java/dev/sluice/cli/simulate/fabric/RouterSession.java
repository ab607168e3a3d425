package dev.sluice.cli.simulate.fabric;

import dev.sluice.announce.RouteClass;
import java.net.InetAddress;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the routers believe of a director. A link is lost in silence, which is the slower case: its
 * routes stay until BFD's time is over.
 */
final class RouterSession {
  private final String director;
  private final World world;
  private final Supplier<Map<InetAddress, RouteClass>> leased;
  private Map<InetAddress, RouteClass> routes = Map.of();
  private boolean linked = true;
  private boolean established = true;
  private long linkedSince;
  private long exportedAt;

  /**
   * One that is established.
   *
   * @param leased the addresses on the director's devices, as they are at each moment
   */
  RouterSession(String director, World world, Supplier<Map<InetAddress, RouteClass>> leased) {
    this.director = director;
    this.world = world;
    this.leased = leased;
  }

  /** Null: the routers have no route by this director. */
  @Nullable RouteClass route(InetAddress address) {
    return routes.get(address);
  }

  boolean linked() {
    return linked;
  }

  /** Since when {@link #linked} is as it is. */
  long linkedSince() {
    return linkedSince;
  }

  /** When the last news left for the routers. */
  long exportedAt() {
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
        up ? Delays.SESSION : world.fabric.detectNanos(),
        () -> {
          if (linkedSince == since) {
            established = up;
            world.tell(
                up
                    ? director + " has established its BGP session"
                    : "the routers detect the loss of " + director);
            learn(Map.of());
            export();
          }
        });
  }

  /** Tells the routers what the devices hold, if it can. */
  void export() {
    if (linked && established) {
      exportedAt = world.now();
      Map<InetAddress, RouteClass> sent = Map.copyOf(leased.get());
      world.after(Delays.ROUTE, () -> learn(established ? sent : Map.of()));
    }
  }

  private void learn(Map<InetAddress, RouteClass> now) {
    routes = now;
    world.change();
  }
}
