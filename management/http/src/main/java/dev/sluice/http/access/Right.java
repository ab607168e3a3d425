package dev.sluice.http.access;

/** What a resource asks of those who want it. */
public enum Right {
  HEALTH,
  /** The web page itself, without any facts, and signing in. */
  PAGE,
  METRICS,
  STATUS,
  /** Connections, traces, events and the configuration. */
  READ,
  /** Anything that changes the daemon. */
  CHANGE
}
