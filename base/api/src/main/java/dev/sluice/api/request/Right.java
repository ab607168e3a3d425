package dev.sluice.api.request;

/** What a client must be permitted for an {@link Operation}, on the socket and by HTTP. */
public enum Right {
  HEALTH,
  /** The web page itself, without any facts, and signing in. */
  PAGE,
  METRICS,
  /** The state of directors, services and servers. HTTP on loopback requires no token. */
  STATUS,
  /** Connections and events. HTTP always requires a token. */
  READ,
  /** As {@link #READ}, but closed to {@code sluice-monitor}: packets and configuration files. */
  READ_PRIVATE,
  /** Anything that changes the daemon. HTTP requires POST and an admin's token. */
  CHANGE;

  /** Whether the members of the group {@code sluice-monitor} have it. */
  public boolean isForMonitors() {
    return this != READ_PRIVATE && this != CHANGE;
  }
}
