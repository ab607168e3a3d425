package dev.sluice.lvs.pool;

/**
 * The overall health of a virtual service, as status output shows it. {@link ServicePool#state}
 * derives it from the quorum, which is the total weight of alive servers that the service needs.
 */
public enum ServiceState {
  /**
   * The service has its quorum, and every server is alive, or as many as {@code expected_servers}
   * says.
   */
  UP("up"),
  /** The service has its quorum, but too few servers are alive, or more than expected. */
  DEGRADED("degraded"),
  /** Some servers are alive, but their total weight is below the quorum. */
  BELOW_QUORUM("below_quorum"),
  /** No server with a weight above 0 is alive. */
  DOWN("down");

  private final String wireName;

  ServiceState(String wireName) {
    this.wireName = wireName;
  }

  /** Returns the name that is shown to users. */
  public String wireName() {
    return wireName;
  }
}
