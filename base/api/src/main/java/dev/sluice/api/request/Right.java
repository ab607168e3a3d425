package dev.sluice.api.request;

/**
 * The permission that a client needs for an {@link Operation}. On the control socket, it determines
 * whether members of the group {@code sluice-monitor} may send the request. Over HTTP, it
 * determines whether a token is required, and with which role.
 */
public enum Right {
  HEALTH,
  /** Allows loading the dashboard's static files, which contain no data, and signing in. */
  PAGE,
  METRICS,
  /**
   * Allows reading the state of directors, services and servers. HTTP on loopback requires no
   * token.
   */
  STATUS,
  /** Allows reading connections and events. HTTP always requires a token. */
  READ,
  /**
   * Allows reading packets and configuration files. It is like {@link #READ}, but the group {@code
   * sluice-monitor} does not have it.
   */
  READ_PRIVATE,
  /** Allows anything that changes the daemon. HTTP requires POST and an admin's token. */
  CHANGE;

  /** Returns whether the members of the group {@code sluice-monitor} have this permission. */
  public boolean isForMonitors() {
    return this != READ_PRIVATE && this != CHANGE;
  }
}
