package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** The class in which an address is announced to routers, if it is. */
public enum RouteState implements OpenEnum {
  UP,
  BACKUP,
  DRAIN,
  LAST,
  WITHDRAWN,
  UNRECOGNIZED;

  /** Whether the director wants clients at the address. */
  public boolean wantsClients() {
    return this == UP || this == BACKUP;
  }
}
