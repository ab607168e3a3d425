package dev.sluice.sim.plane;

import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.connection.SyncedConnection;

/**
 * A real server of one service in the simulated data plane, with its settings and counters. After
 * the server has been removed from the service, this object stays as long as connection entries
 * refer to it.
 */
final class MemoryRealServer {
  final MemoryVirtualService service;
  Real real;
  boolean removed;

  /**
   * The last time at which this server had a connection entry. It matters only after the server has
   * been removed.
   */
  long neededAt;

  /**
   * The server's last weight above 0, with which it keeps its slots in the table of the {@code mh}
   * scheduler.
   */
  int lastWeight;

  long opened;
  long established;
  long packets;

  /** The number of SYNs since the last successful handshake. */
  int unanswered;

  private boolean overloaded;

  MemoryRealServer(MemoryVirtualService service, Real real) {
    this.service = service;
    this.real = real;
    this.lastWeight = real.weight();
  }

  /**
   * Returns whether a scheduler may choose this server while it has this many connections. A server
   * that has reached its upper threshold stays overloaded until it falls below the lower one.
   */
  boolean takesClients(int connections) {
    long upper = real.upperThreshold();
    long lower = real.lowerThreshold() == 0 ? upper * 3 / 4 : real.lowerThreshold();
    overloaded = upper != 0 && connections >= (overloaded ? Math.max(1, lower) : upper);
    return real.weight() > 0 && !overloaded;
  }

  SyncedConnection.Server shared() {
    return new SyncedConnection.Server(service.key, real.key(), real.method(), removed);
  }
}
