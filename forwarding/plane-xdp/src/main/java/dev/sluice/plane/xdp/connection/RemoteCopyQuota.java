package dev.sluice.plane.xdp.connection;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;

/**
 * Keeps the connections of other sites from filling the connection tables. Such a copy may always
 * update an existing entry, so that the end of its connection arrives. It gets a new entry only
 * while the table has fewer than half of its nominal number. The table evicts from one and a half
 * times that number, so the local site can always add as many entries as the table is meant for.
 *
 * <p>A refusal makes the plane grow if it can, and the peers then send all connections again. Runs
 * on the core thread.
 */
public final class RemoteCopyQuota {
  /** The position of the first overflow set's bit in {@code config.overflow}. */
  private static final int FIRST_OVERFLOW_BIT = 48;

  private final PlaneMaps maps;
  private final ConnectionBloomFilter hashes;
  private final Usage main;
  private final Usage halfOpen;
  private boolean hasRefused;

  /** Estimates a table's entries between two sweeps, which count them. */
  private static final class Usage {
    final ConnectionTable table;
    final long slots;
    long counted;
    long admitted;

    Usage(ConnectionTable table) {
      this.table = table;
      slots = table.bytes() / Layout.Conn.SIZE;
    }

    boolean isBelow(long limit) {
      long entries = table.entries();
      admitted = entries == counted ? admitted : 0;
      counted = entries;
      return counted + admitted < limit;
    }

    boolean tryAdd(long limit) {
      boolean fits = isBelow(limit);
      admitted += fits ? 1 : 0;
      return fits;
    }
  }

  public RemoteCopyQuota(PlaneMaps maps, ConnectionTable mainTable, ConnectionTable halfOpenTable) {
    this.maps = maps;
    hashes = new ConnectionBloomFilter(maps);
    main = new Usage(mainTable);
    halfOpen = new Usage(halfOpenTable);
  }

  /** Returns whether a copy may be written to the main table. */
  public boolean admits(long key) {
    boolean fits = isInMainTable(key) || main.tryAdd(mainLimit());
    hasRefused |= !fits;
    return fits;
  }

  /** The table has two slots for each connection of its nominal size. */
  private long mainLimit() {
    return main.slots / 4;
  }

  /** Returns whether the main table has refused a copy since the last call. */
  public boolean pollRefused() {
    boolean refused = hasRefused;
    hasRefused = false;
    return refused;
  }

  /**
   * Returns whether a copy of a handshake may be written. The half-open table evicts when it is
   * half full, and a persistent client's handshake also takes an entry of the main table.
   */
  public boolean admitsHandshake(long key) {
    return isInHalfOpenTable(key)
        || (main.isBelow(mainLimit()) && halfOpen.tryAdd(halfOpen.slots / 4));
  }

  /** Searches the sets that {@code datapath/conn/conn_sets.h} allows the key. */
  private boolean isInMainTable(long key) {
    long hash = hashes.hash(key);
    long masks = SharedMemory.getLong(maps.config, Layout.Config.SETS_IN_USE);
    long overflow = SharedMemory.getLong(maps.config, Layout.Config.OVERFLOW);
    int sets = (int) (main.slots / Layout.WAYS);
    // During a resize, the upper half has the mask of the previous size.
    for (; masks != 0; masks >>>= Integer.SIZE) {
      for (int choice = 0; choice < Layout.CHOICE_OVERFLOW; choice++) {
        if (contains(maps.connections, ExpiryIndex.setOf(hash, choice, (int) masks, sets), key)) {
          return true;
        }
      }
    }
    for (long used = overflow >>> FIRST_OVERFLOW_BIT; used != 0; used &= used - 1) {
      int choice = Layout.CHOICE_OVERFLOW + Long.numberOfTrailingZeros(used);
      if (contains(maps.connections, ExpiryIndex.setOf(hash, choice, 0, sets), key)) {
        return true;
      }
    }
    return false;
  }

  private boolean isInHalfOpenTable(long key) {
    long hash = ConnectionBloomFilter.mix(hashes.hash(key));
    return isInHalfOpenGroup(hash, key) || isInHalfOpenGroup(hash * Layout.SERVICE_HASH, key);
  }

  private boolean isInHalfOpenGroup(long hash, long key) {
    long set = hash >>> Layout.SET_SHIFT & (halfOpen.slots / Layout.WAYS - 1);
    return contains(maps.halfOpenConnections, set, key)
        || contains(maps.halfOpenConnections, set ^ 1, key);
  }

  private static boolean contains(MemorySegment table, long set, long key) {
    for (long way = set * Layout.WAYS; way < (set + 1) * Layout.WAYS; way++) {
      // The sign bit of a stored key is its lock.
      long stored = SharedMemory.getLong(table, way * Layout.Conn.SIZE + Layout.Conn.KEY);
      if ((stored & Long.MAX_VALUE) == key) {
        return true;
      }
    }
    return false;
  }
}
