package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** The state of a service in the status. */
public enum ServiceCondition implements OpenEnum {
  UP,
  DEGRADED,
  BELOW_QUORUM,
  DOWN,
  /** It is found by a firewall mark that nothing sets here. */
  NEVER_REACHED,
  UNRECOGNIZED;

  /** Whether too few of its servers are alive. */
  public boolean lacksQuorum() {
    return this == DOWN || this == BELOW_QUORUM;
  }
}
