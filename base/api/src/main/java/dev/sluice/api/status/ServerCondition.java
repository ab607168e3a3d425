package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** The state of a real server in the status. */
public enum ServerCondition implements OpenEnum {
  UP,
  GOING_DOWN,
  DOWN,
  GOING_UP,
  UNCHECKED,
  DRAINING,
  MAINTENANCE,
  UNRECOGNIZED;

  /** Whether an operator has taken it out. */
  public boolean isTakenOut() {
    return this == DRAINING || this == MAINTENANCE;
  }
}
