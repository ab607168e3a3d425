package dev.sluice.sync.simulation;

import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** The process of a director. */
final class SimulatedPeer {
  final long id;
  final MemoryStore store;
  private long scans;
  @Nullable Scan scan;

  SimulatedPeer(Random random) {
    id = random.nextLong();
    // Few numbers, so that a table of another process often has the same one.
    store = new MemoryStore(random.nextInt(3), 1 + random.nextInt(10));
  }

  /**
   * A scan of the store.
   *
   * @param number the scan's number in this process
   * @param ours the changes up to it
   */
  record Scan(long number, long table, long scan, Map<Long, Integer> ours) {}

  void scan() {
    scan = new Scan(++scans, store.table(), store.look(), store.ours());
  }
}
