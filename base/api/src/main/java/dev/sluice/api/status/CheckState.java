package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** The phase of one check of a real server. */
public enum CheckState implements OpenEnum {
  UNCHECKED,
  UP,
  /** It counts as up, and a failed try is being repeated. */
  GOING_DOWN,
  DOWN,
  /** It counts as down, and has begun to pass. */
  GOING_UP,
  UNRECOGNIZED;

  /** Whether it counts as down. */
  public boolean isDown() {
    return this == DOWN || this == GOING_UP;
  }
}
