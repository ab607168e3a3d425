package dev.sluice.api.config;

import dev.sluice.api.OpenEnum;

/** How a peer's services compare with ours. */
public enum DriftState implements OpenEnum {
  SAME,
  DIFFERENT,
  /** They could not be compared. */
  UNKNOWN,
  UNRECOGNIZED
}
