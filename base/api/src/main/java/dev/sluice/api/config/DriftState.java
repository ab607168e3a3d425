package dev.sluice.api.config;

import dev.sluice.api.OpenEnum;

/**
 * Whether another director has the same services and real servers as this director. A difference is
 * called drift.
 */
public enum DriftState implements OpenEnum {
  SAME,
  DIFFERENT,
  /** The services of the two directors could not be compared. */
  UNKNOWN,
  UNRECOGNIZED
}
