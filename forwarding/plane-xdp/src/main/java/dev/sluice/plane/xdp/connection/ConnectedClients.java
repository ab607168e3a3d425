package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * A counting Bloom filter of the persistent clients that have connections, whose templates must not
 * expire. A false positive only keeps a template longer. Memory is allocated for the first client.
 */
final class ConnectedClients {
  private static final int COUNTERS_PER_WAY = 2;
  private static final int HASHES = 2;

  /** A counter that has overflowed stays at this value. */
  private static final byte SATURATED = -1;

  private final Arena arena;
  private final int ways;

  /** By way: the hash of its client; 0: none. */
  private MemorySegment hashes = MemorySegment.NULL;

  private MemorySegment counters = MemorySegment.NULL;

  ConnectedClients(Arena arena, int ways) {
    this.arena = arena;
    this.ways = ways;
  }

  /** Sets the client whose connection is in a way; 0: none. */
  void set(int way, long client) {
    if (counters.byteSize() == 0) {
      if (client == 0) {
        return;
      }
      hashes = arena.allocate(JAVA_INT, ways);
      counters = arena.allocate(JAVA_BYTE, (long) COUNTERS_PER_WAY * ways);
    }
    int before = hashes.getAtIndex(JAVA_INT, way);
    int hash = client == 0 ? 0 : hash(client);
    if (hash != before) {
      hashes.setAtIndex(JAVA_INT, way, hash);
      add(before, -1);
      add(hash, 1);
    }
  }

  boolean mayContain(long client) {
    for (int i = 0; i < HASHES; i++) {
      if (counters.byteSize() == 0 || counters.get(JAVA_BYTE, counter(hash(client), i)) == 0) {
        return false;
      }
    }
    return true;
  }

  private void add(int hash, int count) {
    for (int i = 0; hash != 0 && i < HASHES; i++) {
      byte before = counters.get(JAVA_BYTE, counter(hash, i));
      if (before != SATURATED) {
        counters.set(JAVA_BYTE, counter(hash, i), (byte) (before + count));
      }
    }
  }

  /** A client's counters are within 64 bytes, to save a cache miss. */
  private long counter(int hash, int i) {
    return (hash ^ i * (hash >>> 26)) & (counters.byteSize() - 1);
  }

  private static int hash(long client) {
    return (int) (ConnectionFilter.mixed(ConnectionFilter.mixed(client)) >>> 32) | 1 << 31;
  }
}
