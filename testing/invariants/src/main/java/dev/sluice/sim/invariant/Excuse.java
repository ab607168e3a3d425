package dev.sluice.sim.invariant;

/**
 * The only accepted reasons for which a simulated client may fail or stall. {@link ClientInvariant}
 * treats every other loss as a violation. docs/development/simulator.md#excuses gives the fault and
 * the time window of each excuse. The constants' names appear in the simulator's output.
 */
public enum Excuse {
  /** The cluster has only just started. */
  STARTING,
  /** The client's director has failed, and its peers or the routers cannot have noticed yet. */
  FAILOVER,
  /**
   * The client's director has just become unable to serve the client, and is about to step down.
   */
  GIVING_WAY,
  /** No other director could have served the client, or none could be reached. */
  NO_FIT_DIRECTOR,
  /** The configuration moves no address for its director's fault. */
  NO_FAILOVER_CONFIGURED,
  /** A fault kept the master's gratuitous ARP from its gateway. */
  STALE_ARP,
  /**
   * A fault kept directors from receiving each other's adverts, or a data plane without a daemon
   * sent no sync record.
   */
  TWO_MASTERS,
  /** Its server has failed, and the checks cannot have noticed yet. */
  CHECKS_PENDING,
  /** Its director has only begun to check the servers, and no peer knew better. */
  FIRST_CHECK,
  /** The server of its connection has failed, or too many servers have. */
  SERVER_DOWN,
  /** A command or the configuration file removes the client's server or service. */
  GIVEN_UP,
  /** A command with {@code --force} moved the connection. */
  FORCED,
  /** The connection changed directors without {@code connection_sync}. */
  NO_SYNC,
  /**
   * The connection was half-open or younger than one table scan when its director failed, and had
   * no sync record.
   */
  TOO_YOUNG,
  /** A fault kept connection sync from sending the connection. */
  SYNC_INTERRUPTED,
  /** Routers moved it before sync could, to a director that does not pick the same server. */
  REROUTED
}
