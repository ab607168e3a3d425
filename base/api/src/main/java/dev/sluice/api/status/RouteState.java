package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The route class with which a virtual address is announced to routers, or {@code WITHDRAWN} if it
 * is not announced. The class sets the route's metric, so that routers prefer {@code UP} to {@code
 * BACKUP}, that to {@code DRAIN}, and that to {@code LAST}.
 */
public enum RouteState implements OpenEnum {
  UP,
  BACKUP,
  DRAIN,
  LAST,
  WITHDRAWN,
  UNRECOGNIZED;

  /**
   * Returns whether the route is meant to attract clients, rather than being drained, a last resort
   * or withdrawn.
   */
  public boolean wantsClients() {
    return this == UP || this == BACKUP;
  }
}
