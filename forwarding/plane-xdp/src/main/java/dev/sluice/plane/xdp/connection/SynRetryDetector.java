package dev.sluice.plane.xdp.connection;

import java.util.HashMap;
import java.util.Map;

/**
 * Detects whether a half-open connection has received another packet about a second or more after
 * its previous one. A real client that waits for a SYN-ACK retransmits its SYN in that way (RFC
 * 6298 2.1), whereas a port scanner resets at once or sends nothing more.
 *
 * <p>The detector compares the packet times of the entries in two consecutive <em>sweeps</em>, the
 * passes over the connection table that run once per second. The BPF programs therefore do not have
 * to count anything. {@link ConnectionTable} calls the detector on the sweep thread.
 */
final class SynRetryDetector {
  /**
   * The maximum number of entries that one sweep tracks. Further entries count as retried, because
   * nothing is known about them and their clients may well be waiting.
   */
  private static final int MAX_TRACKED = 4096;

  private Map<Long, Integer> previousLastPacket = Map.of();
  private Map<Long, Integer> lastPacket = new HashMap<>();
  private int minGapJiffies;

  void beginSweep(int jiffiesPerSecond) {
    previousLastPacket = lastPacket;
    lastPacket = new HashMap<>();
    minGapJiffies = jiffiesPerSecond * 3 / 4;
  }

  /**
   * Records a half-open entry with the time of its last packet in jiffies, and returns whether that
   * packet was a retry.
   */
  boolean isRetried(long key, int lastSeen) {
    if (lastPacket.size() == MAX_TRACKED) {
      return true;
    }
    lastPacket.put(key, lastSeen);
    return lastSeen - previousLastPacket.getOrDefault(key, lastSeen) >= minGapJiffies;
  }
}
