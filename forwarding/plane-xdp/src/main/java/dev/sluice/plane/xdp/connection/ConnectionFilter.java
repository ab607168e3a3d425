package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;

/**
 * Renews the two filters of {@code datapath/conn/conn_filter.h}: programs mark both and read one.
 * Connections that ended leave their bits behind, so the filter that is not read is cleared by one
 * sweep and filled by the next, at least a second later, when entries that were marked before are
 * in the table. A filter has four bytes for each set in use when it is cleared.
 */
public final class ConnectionFilter {
  /** Bits of an entry in one of the two sets where a packet looks first, and of any other. */
  private static final int NEAR_BITS = 3;

  private static final int OVERFLOW_BITS = 6;

  private final MemorySegment filters;
  private final MemorySegment config;
  private final MemorySegment services;
  private final AddressBytes.Secrets secrets;
  private final int sets;
  private final long halfOpenSets;
  private boolean filling;

  /** Bytes of the filter that is being made. */
  private int size;

  /** The number of sets of the main table, less one. */
  private int lastSet;

  public ConnectionFilter(PlaneMaps maps) {
    filters = maps.presence;
    config = maps.config;
    services = maps.services;
    secrets = AddressBytes.Secrets.of(config);
    sets = (int) (maps.connections.byteSize() / Layout.ConnSet.SIZE);
    halfOpenSets = maps.embryos.byteSize() / Layout.ConnSet.SIZE;
  }

  /**
   * To be called before the main table is swept.
   *
   * @param setsInUse sets of the table that are in use
   */
  public void beginSweep(int setsInUse) {
    lastSet = setsInUse - 1;
    if (!filling) {
      size = Math.min(sets, 4 * setsInUse);
      SharedMemory.putInt(config, Layout.Config.FILTER_BYTES + spare() * 4L, size - 1);
      filters.asSlice(spare() * (long) sets, size).fill((byte) 0);
    }
  }

  /** Receives the entries of a table: the key and the number of the set. */
  public interface Marker {
    void mark(long key, long set);
  }

  /**
   * An entry of the main table that stays.
   *
   * @return whether it lies in one of the two sets where a packet looks first
   */
  public boolean mark(long key, long set) {
    long hash = hash(key);
    boolean near =
        set == ((hash >>> Layout.SET_SHIFT) & lastSet)
            || set == ((mixed(hash) >>> Layout.SET_SHIFT) & lastSet);
    if (filling) {
      mark(hash, near ? NEAR_BITS : OVERFLOW_BITS);
    }
    return near;
  }

  /** Whether the main table is certainly empty: each of its entries has bits in the filter. */
  public boolean isEmpty() {
    int read = 1 - spare();
    long bytes = SharedMemory.getInt(config, Layout.Config.FILTER_BYTES + read * 4L) + 1L;
    long from = read * (long) sets;
    // All are zero if the first is, and each equals the next. The JDK compares in bulk.
    return filters.get(JAVA_BYTE, from) == 0
        && MemorySegment.mismatch(filters, from, from + bytes - 1, filters, from + 1, from + bytes)
            < 0;
  }

  /**
   * A half-open one. Those at their first place are found without the filter, and a SYN flood has
   * too many of them.
   */
  public void markHalfOpen(long key, long set) {
    if (filling) {
      long hash = hash(key);
      long first = mixed(hash) >>> Layout.SET_SHIFT;
      if (((first ^ set) & (halfOpenSets - 1) & ~1L) != 0) {
        mark(hash, NEAR_BITS);
      }
    }
  }

  static long mixed(long hash) {
    return (hash ^ (hash >>> 32)) * Layout.SECOND_HASH;
  }

  long hash(long key) {
    long service = (key >>> Layout.SERVICE_SHIFT & (Layout.MAX_SERVICES - 1)) * Layout.Service.SIZE;
    long endpoint = services.get(JAVA_LONG, service + Layout.Service.KEY);
    return AddressBytes.flowHash(key, endpoint, secrets);
  }

  private void mark(long hash, int count) {
    long at = (spare() * (long) sets + ((int) (hash >>> Layout.SET_SHIFT) & (size - 1))) & ~7L;
    long numbers = hash * Layout.SECOND_HASH;
    long bits = 0;
    for (int i = 1; i <= count; i++) {
      bits |= 1L << (numbers >>> (Long.SIZE - 6 * i));
    }
    SharedMemory.orLong(filters, at, bits);
  }

  /** After it. */
  public void endSweep() {
    if (filling) {
      SharedMemory.putInt(config, Layout.Config.ACTIVE_FILTER, spare());
    }
    filling = !filling;
  }

  private int spare() {
    return 1 - (config.get(JAVA_INT, Layout.Config.ACTIVE_FILTER) & 1);
  }
}
