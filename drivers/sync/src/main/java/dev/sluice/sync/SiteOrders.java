package dev.sluice.sync;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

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
   * @param version its time is more than that of the order before
   */
  public record Order(boolean drained, ChangeVersion version) {
    /** One that a released version has told of, or stored. */
    public Order(boolean drained, long millis) {
      this(drained, new ChangeVersion(millis, ChangeVersion.UNKNOWN, Map.of()));
    }

    /** Its time since 1970, which is all that released versions compare. */
    public long millis() {
      return version.millis();
    }

    /** Of two at the same moment, the site serves. */
    private Order orNewer(Order other) {
      if (other.millis() == millis() && other.drained != drained) {
        return drained ? other : this;
      }
      return other.version.compareTo(version) > 0 ? other : this;
    }
  }

  /** Whether a site is drained. */
  public boolean drained(String site) {
    Order last = bySite.get(site);
    return last != null && last.drained;
  }

  /** With a new order; it replaces the known one even if this director's clock is behind. */
  public SiteOrders with(String site, boolean drained, long origin, long nowMillis) {
    Order last = bySite.get(site);
    var version =
        ChangeVersion.after(last == null ? List.of() : List.of(last.version), origin, nowMillis);
    return merged(new SiteOrders(Map.of(site, new Order(drained, version))));
  }

  /** The same as a released version makes it. */
  public SiteOrders with(String site, boolean drained, long nowMillis) {
    Order made =
        Objects.requireNonNull(
            with(site, drained, ChangeVersion.UNKNOWN, nowMillis).bySite.get(site));
    return merged(new SiteOrders(Map.of(site, new Order(drained, made.millis()))));
  }

  /** With what another director knows. */
  public SiteOrders merged(SiteOrders other) {
    Map<String, Order> all = new HashMap<>(bySite);
    other.bySite.forEach((site, order) -> all.merge(site, order, Order::orNewer));
    return new SiteOrders(all);
  }
}
