package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The state of a real server in the status, which combines its health checks with any drain or
 * maintenance. A server that is {@code GOING_DOWN} still counts as up while a failed check is
 * retried. A server that is {@code GOING_UP} has begun to pass its checks, but still counts as
 * down.
 */
public enum ServerCondition implements OpenEnum {
  UP,
  GOING_DOWN,
  DOWN,
  GOING_UP,
  UNCHECKED,
  DRAINING,
  MAINTENANCE,
  UNRECOGNIZED;

  /** Returns whether the server is draining or in maintenance. */
  public boolean isTakenOut() {
    return this == DRAINING || this == MAINTENANCE;
  }
}
