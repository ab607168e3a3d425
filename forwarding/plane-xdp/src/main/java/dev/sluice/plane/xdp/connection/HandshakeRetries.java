package dev.sluice.plane.xdp.connection;

import java.util.HashMap;
import java.util.Map;

/**
 * Tells whether a half-open connection got another packet a second or so after the last one. A
 * client that waits for an answer repeats its SYN like that (RFC 6298 2.1); a scanner resets at
 * once, or sends nothing more. It compares the entries of two sweeps, so the programs need not
 * count anything.
 */
final class HandshakeRetries {
  /** Entries that are remembered. Of more nothing is known, and they may well be waiting. */
  private static final int MOST = 4096;

  private Map<Long, Integer> before = Map.of();
  private Map<Long, Integer> lastPacket = new HashMap<>();
  private int pauseJiffies;

  void beginSweep(int jiffiesPerSecond) {
    before = lastPacket;
    lastPacket = new HashMap<>();
    pauseJiffies = jiffiesPerSecond * 3 / 4;
  }

  /** Takes a half-open entry, with the time of its last packet in jiffies. */
  boolean isRetried(long key, int seen) {
    if (lastPacket.size() == MOST) {
      return true;
    }
    lastPacket.put(key, seen);
    return seen - before.getOrDefault(key, seen) >= pauseJiffies;
  }
}
