package dev.sluice.sync;

import java.util.HashMap;
import java.util.Map;

/**
 * The last order about each site. All directors tell each other what they know and keep the newer
 * one, so an order reaches a director that was away, or has rebooted. Pure.
 */
public record SiteOrders(Map<String, Order> bySite) {
  /** Nobody has given one. */
  public static final SiteOrders NONE = new SiteOrders(Map.of());

  /** The most sites that a director hears of. */
  public static final int MOST = 1 << 10;

  public SiteOrders {
    bySite = Map.copyOf(bySite);
  }

  /**
   * {@code drain site}, or {@code undrain site}.
   *
   * @param millis since 1970, and more than that of the order before
   */
  public record Order(boolean drained, long millis) {
    /** Of two at the same moment, the site serves. */
    private Order orNewer(Order other) {
      return other.millis > millis || (other.millis == millis && drained) ? other : this;
    }
  }

  /** Whether a site is drained. */
  public boolean drained(String site) {
    Order last = bySite.get(site);
    return last != null && last.drained;
  }

  /** With a new order; it replaces the known one even if this director's clock is behind. */
  public SiteOrders with(String site, boolean drained, long nowMillis) {
    Order last = bySite.get(site);
    long millis = last == null ? nowMillis : Math.max(nowMillis, last.millis + 1);
    return merged(new SiteOrders(Map.of(site, new Order(drained, millis))));
  }

  /** With what another director knows. */
  public SiteOrders merged(SiteOrders other) {
    Map<String, Order> all = new HashMap<>(bySite);
    other.bySite.forEach((site, order) -> all.merge(site, order, Order::orNewer));
    return new SiteOrders(all);
  }
}
