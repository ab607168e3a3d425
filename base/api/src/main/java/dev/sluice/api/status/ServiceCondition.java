package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The health of a service in the status, which follows from the health of its real servers. A
 * {@code DEGRADED} service has failed servers but still has its quorum, the total weight of healthy
 * servers that it needs.
 */
public enum ServiceCondition implements OpenEnum {
  UP,
  DEGRADED,
  BELOW_QUORUM,
  DOWN,
  /** The service matches a firewall mark that nothing sets on this director. */
  NEVER_REACHED,
  UNRECOGNIZED;

  /** Returns whether too few of the service's servers are healthy. */
  public boolean lacksQuorum() {
    return this == DOWN || this == BELOW_QUORUM;
  }
}
