package dev.sluice.lvs.pool;

/**
 * The health of a real server, as status output shows it. {@link PoolMember#state} derives it from
 * the server's checks and from an operator's drain.
 */
public enum RealServerHealthState {
  /** The server's checks pass. */
  UP("up"),
  /** The server is alive, but a checker is retrying after a failure. */
  GOING_DOWN("going_down"),
  /** A checker is down, or packets cannot reach the server. */
  DOWN("down"),
  /** The server is not alive yet, but every checker that is down has begun to pass. */
  GOING_UP("going_up"),
  /** The server has no check result yet, or has no checks. */
  UNCHECKED("unchecked"),
  /** The server gets no new connections, because an operator drains it or it has drained itself. */
  DRAINING("draining"),
  /**
   * An operator has put the server into maintenance. It is not checked, and gets no new
   * connections.
   */
  MAINTENANCE("maintenance");

  private final String wireName;

  RealServerHealthState(String wireName) {
    this.wireName = wireName;
  }

  /** Returns the name that is shown to users. */
  public String wireName() {
    return wireName;
  }
}
