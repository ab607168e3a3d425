package dev.sluice.sync;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;

/**
 * The directors that connections are shared with.
 *
 * @param key the cluster's key file
 * @param port TCP, the same on every director
 * @param peers the other directors
 */
public record SyncDesired(Path key, int port, List<InetAddress> peers) {
  public SyncDesired {
    peers = List.copyOf(peers);
  }
}
