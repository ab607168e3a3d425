package dev.sluice.plane.xdp.transfer;

import dev.sluice.plane.xdp.transfer.ConnectionWriter.Clash;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;

/**
 * Remembers the full-NAT connections of peers that were recently rejected because their local port
 * is in use here. A peer sends the same connection repeatedly, and each clash should be counted
 * only once. Each {@link ConnectionImporter} has its own tracker, and uses it on one thread.
 */
final class PortClashTracker {
  private static final int MAX_REMEMBERED = 1 << 16;

  private final SequencedSet<Clash> recentClashes = new LinkedHashSet<>();

  /** Remembers the given clashes, and returns how many of them were not known yet. */
  int countNew(List<Clash> clashes) {
    int newCount = 0;
    for (Clash clash : clashes) {
      newCount += recentClashes.add(clash) ? 1 : 0;
      if (recentClashes.size() > MAX_REMEMBERED) {
        recentClashes.removeFirst();
      }
    }
    return newCount;
  }
}
