package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Finds the local ports of connections by reading all ports once. That is needed where a port's
 * place cannot be computed: it follows from the server's port, and in another plane from hashes
 * that only that plane knows.
 */
public final class PortIndex {
  private final PortTable table;

  /** Places, and one more; 0: free. */
  private final MemorySegment places;

  private final int slots;

  public PortIndex(PortTable table, Arena arena) {
    this.table = table;
    int used = 0;
    for (long place = 0; place < table.size(); place++) {
      used += table.key(place) > 0 ? 1 : 0;
    }
    // Some more may be given while they are read.
    slots = Integer.highestOneBit(used + 512) * 4;
    places = arena.allocate(JAVA_INT, slots);
    int left = slots / 2;
    for (int place = 0; place < table.size() && left > 0; place++) {
      long key = table.key(place);
      if (key > 0) {
        int slot = slot(key, table.port(place));
        while (places.getAtIndex(JAVA_INT, slot) != 0) {
          slot = slot + 1 & slots - 1;
        }
        places.setAtIndex(JAVA_INT, slot, place + 1);
        left--;
      }
    }
  }

  private int slot(long key, short port) {
    long mixed = (key ^ (long) port << 20) * 0x9e3779b97f4a7c15L;
    return (int) (mixed >>> 33) & slots - 1;
  }

  /**
   * The port of a connection; null: it has none.
   *
   * @param way the entry's place in its table
   * @param family the server's
   */
  public @Nullable LocalPort of(long key, boolean halfOpen, long way, int family) {
    PortTable.Given given = table.given(halfOpen, way);
    if (given == null || given.port() == 0) {
      return null;
    }
    for (int slot = slot(key, given.port());
        places.getAtIndex(JAVA_INT, slot) != 0;
        slot = slot + 1 & slots - 1) {
      if (table.isOf(places.getAtIndex(JAVA_INT, slot) - 1, key, given)) {
        return table.read(places.getAtIndex(JAVA_INT, slot) - 1, family);
      }
    }
    return null;
  }
}
