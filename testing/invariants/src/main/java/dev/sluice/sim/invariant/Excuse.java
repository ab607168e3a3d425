package dev.sluice.sim.invariant;

/** The only reasons for which a client may fail; docs/development/simulator.md#excuses. */
public enum Excuse {
  /** The cluster has only just started. */
  STARTING,
  /** Its director has failed, and the others or the routers cannot have noticed yet. */
  FAILOVER,
  /** Its director has just become unable to serve it, and is about to give way. */
  GIVING_WAY,
  /** No other director could have served it, or none could be asked. */
  NO_FIT_DIRECTOR,
  /** The configuration moves no address for its director's fault. */
  NO_FAILOVER_CONFIGURED,
  /** A fault kept the master's gratuitous ARP from its gateway. */
  STALE_ARP,
  /** A fault kept directors from hearing each other's adverts, or a plane alone sent no record. */
  TWO_MASTERS,
  /** Its server has failed, and the checks cannot have noticed yet. */
  CHECKS_PENDING,
  /** Its director has only begun to check the servers, and no peer knew better. */
  FIRST_CHECK,
  /** The server of its connection has failed, or too many servers have. */
  SERVER_DOWN,
  /** An order or a file takes its server or service away. */
  GIVEN_UP,
  /** An order with {@code --force} moved it. */
  FORCED,
  /** It changed directors without {@code connection_sync}. */
  NO_SYNC,
  /** It was half-open or younger than a scan when its director failed, and had no record. */
  TOO_YOUNG,
  /** A fault kept sync from sending it. */
  SYNC_INTERRUPTED,
  /** Routers moved it before sync could, to a director that does not pick the same server. */
  REROUTED
}
