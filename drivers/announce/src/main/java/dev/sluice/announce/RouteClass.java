package dev.sluice.announce;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * How much routers shall prefer this director for an address, the best first. The device that holds
 * the address is its class: the routing daemon needs no other word from us.
 */
public enum RouteClass {
  /** Clients are wanted. */
  UP(0),
  /** Only while nobody announces the address as {@link #UP}. */
  BACKUP(100),
  /** Only while nobody wants the clients: better than an address that nobody carries. */
  DRAIN(200),
  /** Only while no director has a living server for them: the sorry server, {@code fail_open}. */
  LAST(300);

  private final int metric;

  RouteClass(int metric) {
    this.metric = metric;
  }

  /** BGP's MULTI_EXIT_DISC (RFC 4271 5.1.4): routers prefer the lowest, without a rule for it. */
  public int metric() {
    return metric;
  }

  /** Whether the director wants clients, and does not just put up with them. */
  public boolean wantsClients() {
    return this == UP || this == BACKUP;
  }

  /** In reports, {@code up}; of an address without a class {@code withdrawn}. */
  public static String word(@Nullable RouteClass of) {
    return of == null ? "withdrawn" : of.name().toLowerCase(Locale.ROOT);
  }

  /** The device with the addresses of this class. */
  public String device() {
    return "sluice-" + word(this);
  }
}
