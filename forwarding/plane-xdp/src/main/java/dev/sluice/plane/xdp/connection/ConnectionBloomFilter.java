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
 * Periodically rebuilds the Bloom filter that lets the BPF programs skip the connection table
 * lookup for a flow that certainly has no entry, such as a new SYN ({@code
 * datapath/conn/conn_bloom_filter.h}). The table consists of <em>sets</em>, which are hash buckets
 * of four entries.
 *
 * <p>Bits cannot be removed from a Bloom filter, so ended connections leave stale bits behind.
 * There are therefore two filters. The BPF programs set bits in both, and read only the active one.
 * The sweep, the periodic pass over the connection tables, rebuilds the spare filter in two steps:
 *
 * <ol>
 *   <li>One sweep clears the spare filter, and sizes it to four bytes for each set of the table
 *       that is in use.
 *   <li>The next sweep marks every live entry in the spare filter, and then makes that filter
 *       active. This sweep runs at least a second later, so an entry that a program marked just
 *       before the clearing has reached the table by then.
 * </ol>
 *
 * <p>Used only on the sweep thread.
 */
public final class ConnectionBloomFilter {
  /**
   * The number of filter bits for an entry in one of its two primary sets, which a lookup reads
   * first. An entry in any other set gets {@link #OVERFLOW_BITS}.
   */
  private static final int PRIMARY_BITS = 3;

  private static final int OVERFLOW_BITS = 6;

  private final MemorySegment filters;
  private final MemorySegment config;
  private final MemorySegment services;
  private final AddressBytes.Secrets secrets;
  private final int setCount;
  private final long halfOpenSets;

  /** Whether the current sweep fills the spare filter. Otherwise it clears that filter. */
  private boolean filling;

  /** The size of the filter that is being built. */
  private int filterBytes;

  /** The number of sets of the main table that are in use, minus one. */
  private int setMask;

  public ConnectionBloomFilter(PlaneMaps maps) {
    filters = maps.connectionFilters;
    config = maps.config;
    services = maps.services;
    secrets = AddressBytes.Secrets.of(config);
    setCount = (int) (maps.connections.byteSize() / Layout.ConnSet.SIZE);
    halfOpenSets = maps.halfOpenConnections.byteSize() / Layout.ConnSet.SIZE;
  }

  /**
   * Prepares for a sweep of the main table. Every second call clears the spare filter.
   *
   * @param setsInUse the number of sets of the main table that are in use
   */
  public void beginSweep(int setsInUse) {
    setMask = setsInUse - 1;
    if (!filling) {
      filterBytes = Math.min(setCount, 4 * setsInUse);
      SharedMemory.putInt(config, Layout.Config.FILTER_BYTES + spareFilter() * 4L, filterBytes - 1);
      filters.asSlice(spareFilter() * (long) setCount, filterBytes).fill((byte) 0);
    }
  }

  /** Receives the key and the set index of each entry that survives a sweep. */
  public interface Marker {
    void mark(long key, long set);
  }

  /**
   * Adds a surviving entry of the main table to the spare filter, if this sweep fills that filter.
   *
   * @return whether the entry is in one of its two primary sets
   */
  public boolean mark(long key, long set) {
    long hash = hash(key);
    boolean inPrimarySet =
        set == ((hash >>> Layout.SET_SHIFT) & setMask)
            || set == ((mix(hash) >>> Layout.SET_SHIFT) & setMask);
    if (filling) {
      mark(hash, inPrimarySet ? PRIMARY_BITS : OVERFLOW_BITS);
    }
    return inPrimarySet;
  }

  /**
   * Returns whether the active filter has no bits. Every entry of the main table has bits in the
   * filter, so the table is then certainly empty.
   */
  public boolean isEmpty() {
    int activeFilter = 1 - spareFilter();
    long bytes = SharedMemory.getInt(config, Layout.Config.FILTER_BYTES + activeFilter * 4L) + 1L;
    long from = activeFilter * (long) setCount;
    // All bytes are zero if the first is zero and each equals the next. The JDK does that
    // comparison in bulk.
    return filters.get(JAVA_BYTE, from) == 0
        && MemorySegment.mismatch(filters, from, from + bytes - 1, filters, from + 1, from + bytes)
            < 0;
  }

  /**
   * Adds a surviving half-open entry to the spare filter, unless it is in its first pair of sets.
   * Entries there are found without the filter, and a SYN flood would have too many of them.
   */
  public void markHalfOpen(long key, long set) {
    if (filling) {
      long hash = hash(key);
      long firstSet = mix(hash) >>> Layout.SET_SHIFT;
      if (((firstSet ^ set) & (halfOpenSets - 1) & ~1L) != 0) {
        mark(hash, PRIMARY_BITS);
      }
    }
  }

  /** Derives a second hash from a flow hash, in the same way as the BPF programs. */
  static long mix(long hash) {
    return (hash ^ (hash >>> 32)) * Layout.SECOND_HASH;
  }

  /**
   * Returns the flow hash of a connection key, which selects the entry's sets and its filter bits.
   */
  long hash(long key) {
    long service = (key >>> Layout.SERVICE_SHIFT & (Layout.MAX_SERVICES - 1)) * Layout.Service.SIZE;
    long endpoint = services.get(JAVA_LONG, service + Layout.Service.KEY);
    return AddressBytes.flowHash(key, endpoint, secrets);
  }

  /**
   * Sets {@code count} bits in one 64-bit word of the spare filter. The hash selects the word, and
   * each group of six bits of a second hash selects one bit in that word.
   */
  private void mark(long hash, int count) {
    long offset =
        (spareFilter() * (long) setCount + ((int) (hash >>> Layout.SET_SHIFT) & (filterBytes - 1)))
            & ~7L;
    long bitIndexes = hash * Layout.SECOND_HASH;
    long bits = 0;
    for (int i = 1; i <= count; i++) {
      bits |= 1L << (bitIndexes >>> (Long.SIZE - 6 * i));
    }
    SharedMemory.orLong(filters, offset, bits);
  }

  /**
   * Finishes a sweep. If the sweep has filled the spare filter, that filter becomes the active one.
   */
  public void endSweep() {
    if (filling) {
      SharedMemory.putInt(config, Layout.Config.ACTIVE_FILTER, spareFilter());
    }
    filling = !filling;
  }

  private int spareFilter() {
    return 1 - (config.get(JAVA_INT, Layout.Config.ACTIVE_FILTER) & 1);
  }
}
