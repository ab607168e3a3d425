package dev.sluice.announce;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * How strongly routers should prefer this director's route to a VIP, best class first. Each class
 * has its own network device, such as {@code sluice-up}. The routing daemon derives the route's
 * metric from the device that has the address, so sluice needs no other channel to it.
 */
public enum RouteClass {
  /** The normal class, in which this director attracts clients. */
  UP(0),
  /** The route is used only while no director announces the address as {@link #UP}. */
  BACKUP(100),
  /**
   * The route is used only while no director announces the address as {@link #UP} or {@link
   * #BACKUP}. That is better than having no route.
   */
  DRAIN(200),
  /**
   * The last resort, used only while no director has a healthy server. The clients get the sorry
   * server, or {@code fail_open} applies.
   */
  LAST(300);

  private final int metric;

  RouteClass(int metric) {
    this.metric = metric;
  }

  /**
   * Returns BGP's MULTI_EXIT_DISC (RFC 4271 5.1.4). Routers prefer the lowest value without any
   * extra policy.
   */
  public int metric() {
    return metric;
  }

  /** Returns whether the director wants clients, as opposed to serving them as a last resort. */
  public boolean wantsClients() {
    return this == UP || this == BACKUP;
  }

  /** Returns the name used in reports, such as {@code up}, or {@code withdrawn} for null. */
  public static String wireName(@Nullable RouteClass of) {
    return of == null ? "withdrawn" : of.name().toLowerCase(Locale.ROOT);
  }

  /** Returns the name of the network device that has the addresses of this class. */
  public String device() {
    return "sluice-" + wireName(this);
  }
}
