package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.lvs.connection.SyncedConnection.LocalPort;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * A temporary off-heap hash index that finds the full NAT local port of a connection. It is built
 * by reading the whole {@link LocalPortTable} once.
 *
 * <p>The index is needed where a port's slot in that table cannot be computed. The slot depends on
 * the server's port, which a connection entry does not record. In another version's plane, it also
 * depends on hash functions that only that version knows. Connection sync and {@link
 * ReplacedPlaneReader} build such indexes. An index is valid while its arena is open, and does not
 * include ports that are allocated later.
 */
public final class LocalPortIndex {
  private final LocalPortTable table;

  /**
   * An open-addressing hash table. Each element is a slot of the port table plus one, or 0 if it is
   * free.
   */
  private final MemorySegment buckets;

  private final int bucketCount;

  public LocalPortIndex(LocalPortTable table, Arena arena) {
    this.table = table;
    int used = 0;
    for (long portSlot = 0; portSlot < table.size(); portSlot++) {
      used += table.key(portSlot) > 0 ? 1 : 0;
    }
    // Leave spare capacity, because more ports may be allocated while the table is read.
    bucketCount = Integer.highestOneBit(used + 512) * 4;
    buckets = arena.allocate(JAVA_INT, bucketCount);
    int remaining = bucketCount / 2;
    for (int portSlot = 0; portSlot < table.size() && remaining > 0; portSlot++) {
      long key = table.key(portSlot);
      if (key > 0) {
        int bucket = bucketOf(key, table.port(portSlot));
        while (buckets.getAtIndex(JAVA_INT, bucket) != 0) {
          bucket = bucket + 1 & bucketCount - 1;
        }
        buckets.setAtIndex(JAVA_INT, bucket, portSlot + 1);
        remaining--;
      }
    }
  }

  private int bucketOf(long key, short port) {
    long mixed = (key ^ (long) port << 20) * 0x9e3779b97f4a7c15L;
    return (int) (mixed >>> 33) & bucketCount - 1;
  }

  /**
   * Returns the local port of the connection with this key, or null if it has none.
   *
   * @param way the index of the entry in its connection table
   * @param family the address family of the server
   */
  public @Nullable LocalPort find(long key, boolean halfOpen, long way, int family) {
    LocalPortTable.Allocation allocated = table.allocation(halfOpen, way);
    if (allocated == null || allocated.port() == 0) {
      return null;
    }
    long newest = -1;
    for (int bucket = bucketOf(key, allocated.port());
        buckets.getAtIndex(JAVA_INT, bucket) != 0;
        bucket = bucket + 1 & bucketCount - 1) {
      long slot = buckets.getAtIndex(JAVA_INT, bucket) - 1L;
      if (table.belongsTo(slot, key, allocated) && table.isNewer(slot, newest)) {
        newest = slot;
      }
    }
    return newest < 0 ? null : table.read(newest, family);
  }
}
