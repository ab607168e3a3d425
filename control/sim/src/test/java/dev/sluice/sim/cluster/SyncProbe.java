package dev.sluice.sim.cluster;

import dev.sluice.lvs.connection.SyncedConnection;
import java.util.List;
import java.util.Objects;

/** What a daemon's status shows of sync, and its director does not know. */
public final class SyncProbe {
  private SyncProbe() {}

  /** The servers that the peers' connections use and this machine lacks. */
  public static List<SyncedConnection.Server> missingServers(SimulatedHost host) {
    return Objects.requireNonNull(host.daemon()).sync.missingServers();
  }
}
