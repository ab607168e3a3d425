package dev.sluice.sync;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;

/**
 * The desired state of connection sync, from the {@code connection_sync} block. The daemon passes
 * it to {@code SyncDriver.apply} at the start and on each reload.
 *
 * @param keyFile the cluster's key file
 * @param port the TCP port, which is the same on every director
 * @param peers the addresses of the other directors
 */
public record DesiredSyncConfig(Path keyFile, int port, List<InetAddress> peers) {
  public DesiredSyncConfig {
    peers = List.copyOf(peers);
  }
}
