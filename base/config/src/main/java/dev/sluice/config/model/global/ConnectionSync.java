package dev.sluice.config.model.global;

import dev.sluice.config.model.keyword.SetBy;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The {@code connection_sync} block: the settings with which directors copy their connections to
 * each other, so that the connections survive a failover.
 *
 * @param key the cluster's key file, which need not exist at parse time
 * @param peers the other directors as configured, or else the unicast peers of the VRRP instances;
 *     may be empty
 * @param port the TCP port, which is the same on every director
 * @param syncWait how long an instance waits for the peers' connections before it preempts
 * @param shareChanges whether runtime overrides are exchanged with the peers
 */
public record ConnectionSync(
    Path key,
    @SetBy("peer") List<InetAddress> peers,
    int port,
    Duration syncWait,
    boolean shareChanges) {
  public ConnectionSync {
    peers = List.copyOf(peers);
  }
}
