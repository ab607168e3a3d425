package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.ConnectionDirtyBits.Visitor;
import java.lang.foreign.MemorySegment;

/**
 * Delays visits to the ways of the main connection table until a batch is full, and then reads the
 * entries and the marks of the whole batch before it visits the first way.
 *
 * <p>Changed ways are scattered over tables that are far larger than a CPU's caches, so a visit
 * mostly waits for memory. The reads for a batch do not depend on each other, and their cache
 * misses overlap. The class is not thread-safe.
 */
final class WayPrefetcher {
  static final int BATCH_WAYS = 64;

  private final MemorySegment table;
  private final SparseLongArray marks;
  private final Visitor visitor;

  private final int[] ways = new int[BATCH_WAYS];
  private final boolean[] changed = new boolean[BATCH_WAYS];
  private final boolean[] fromPeer = new boolean[BATCH_WAYS];
  private int count;

  @SuppressWarnings("UnusedVariable") // The field keeps the compiler from dropping the reads.
  private long prefetched;

  WayPrefetcher(MemorySegment table, SparseLongArray marks, Visitor visitor) {
    this.table = table;
    this.marks = marks;
    this.visitor = visitor;
  }

  /** Queues a visit, which takes place at the latest in {@link #flush}. */
  void add(int way, boolean isChanged, boolean isFromPeer) {
    ways[count] = way;
    changed[count] = isChanged;
    fromPeer[count] = isFromPeer;
    if (++count == BATCH_WAYS) {
      flush();
    }
  }

  /** Visits the queued ways, in the order in which they were added. */
  void flush() {
    int queued = count;
    count = 0;
    for (int i = 0; i < queued; i++) {
      prefetch(ways[i]);
    }
    for (int i = 0; i < queued; i++) {
      visitor.visit(ways[i], changed[i], fromPeer[i]);
    }
  }

  /** Loads a way's entry and its mark into the CPU's caches. */
  void prefetch(int way) {
    prefetched += table.get(JAVA_LONG, (long) way * Layout.Conn.SIZE) + marks.get(way);
  }
}
