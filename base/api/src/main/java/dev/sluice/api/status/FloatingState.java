package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** Where a floating address is; {@link FloatingReport} has the meanings. */
public enum FloatingState implements OpenEnum {
  HERE,
  ELSEWHERE,
  MOVING,
  UNASSIGNED,
  UNKNOWN,
  UNRECOGNIZED
}
