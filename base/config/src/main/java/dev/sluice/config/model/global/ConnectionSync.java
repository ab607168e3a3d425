package dev.sluice.config.model.global;

import dev.sluice.config.model.keyword.SetBy;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * {@code connection_sync}: directors that tell each other of their connections.
 *
 * @param key the cluster's key file; whether it is there shows when it is read
 * @param peers the other directors: those written, or else the unicast peers of the VRRP instances;
 *     empty: nobody
 * @param port TCP, the same on every director
 * @param syncWait how long an instance waits for the others' connections before it preempts
 * @param shareChanges whether runtime overrides go to the peers, and theirs apply here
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

  /** Without {@code share_changes}. */
  public ConnectionSync(Path key, List<InetAddress> peers, int port, Duration syncWait) {
    this(key, peers, port, syncWait, false);
  }
}
