package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The state of one health check of a real server. A check may need several results in a row to
 * change between up and down, so there are two transitional states.
 */
public enum CheckState implements OpenEnum {
  UNCHECKED,
  UP,
  /** The server still counts as up while a failed check is retried. */
  GOING_DOWN,
  DOWN,
  /** The server still counts as down, but the check has begun to pass. */
  GOING_UP,
  UNRECOGNIZED;

  /** Returns whether the server counts as down. */
  public boolean isDown() {
    return this == DOWN || this == GOING_UP;
  }
}
