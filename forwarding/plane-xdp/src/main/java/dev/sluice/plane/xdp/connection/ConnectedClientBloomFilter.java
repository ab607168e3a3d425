package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * A counting Bloom filter of the clients of persistent services that have at least one connection.
 * The persistence template of such a client, the entry that binds it to its server, must not
 * expire. A false positive only keeps a template longer than necessary.
 *
 * <p>{@link ExpiryIndex} reports the client of each way (slot) of the connection table, and queries
 * the filter instead of scanning the table. The off-heap memory is allocated when the first client
 * is added. Used only on the sweep thread.
 */
final class ConnectedClientBloomFilter {
  private static final int COUNTERS_PER_WAY = 2;
  private static final int HASH_COUNT = 2;

  /**
   * A counter that reaches this value (255, unsigned) is never changed again, because its true
   * count is lost.
   */
  private static final byte SATURATED = -1;

  private final Arena arena;
  private final int wayCount;

  /**
   * For each way of the connection table, the hash of the client that is counted for it, or 0 if
   * there is none.
   */
  private MemorySegment hashes = MemorySegment.NULL;

  private MemorySegment counters = MemorySegment.NULL;

  ConnectedClientBloomFilter(Arena arena, int wayCount) {
    this.arena = arena;
    this.wayCount = wayCount;
  }

  /**
   * Sets the client whose connection occupies a way, and removes the way's previous client. The
   * client 0 means none.
   */
  void set(int way, long client) {
    if (counters.byteSize() == 0) {
      if (client == 0) {
        return;
      }
      hashes = arena.allocate(JAVA_INT, wayCount);
      counters = arena.allocate(JAVA_BYTE, (long) COUNTERS_PER_WAY * wayCount);
    }
    int previous = hashes.getAtIndex(JAVA_INT, way);
    int hash = client == 0 ? 0 : hash(client);
    if (hash != previous) {
      hashes.setAtIndex(JAVA_INT, way, hash);
      add(previous, -1);
      add(hash, 1);
    }
  }

  boolean mayContain(long client) {
    for (int i = 0; i < HASH_COUNT; i++) {
      if (counters.byteSize() == 0 || counters.get(JAVA_BYTE, counterIndex(hash(client), i)) == 0) {
        return false;
      }
    }
    return true;
  }

  private void add(int hash, int delta) {
    for (int i = 0; hash != 0 && i < HASH_COUNT; i++) {
      byte previous = counters.get(JAVA_BYTE, counterIndex(hash, i));
      if (previous != SATURATED) {
        counters.set(JAVA_BYTE, counterIndex(hash, i), (byte) (previous + delta));
      }
    }
  }

  /**
   * Returns the index of the {@code i}-th counter for a hash. All counters of a client are within
   * 64 bytes, which saves a cache miss.
   */
  private long counterIndex(int hash, int i) {
    return (hash ^ i * (hash >>> 26)) & (counters.byteSize() - 1);
  }

  /**
   * Returns the hash of a client. The top bit is always set, because the hash 0 means "no client".
   */
  private static int hash(long client) {
    return (int) (ConnectionBloomFilter.mix(ConnectionBloomFilter.mix(client)) >>> 32) | 1 << 31;
  }
}
