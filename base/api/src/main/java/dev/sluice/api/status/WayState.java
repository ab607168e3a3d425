package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** How connections are shared in one direction; {@link StatusReport.Way} has the meanings. */
public enum WayState implements OpenEnum {
  IN_STEP,
  SNAPSHOT,
  BEHIND,
  APART,
  UNRECOGNIZED
}
