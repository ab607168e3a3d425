package dev.sluice.lvs.connection;

import dev.sluice.lvs.connection.SyncedConnection.Server;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A direct-mapped cache of the server objects that are decoded from sync records ({@link
 * SyncRecord}), the datagrams in which a peer reports new connections.
 *
 * <p>The data plane looks a server up once per object. Returning the same object for all records of
 * a server therefore saves a lookup for each connection. The sync driver uses the cache while it
 * decodes records. It is not thread-safe, so only one thread may use it at a time.
 */
public final class SyncRecordServerCache {
  private static final int SLOT_BITS = 10;

  @SuppressWarnings("ArrayRecordComponent") // entries are never compared with equals()
  private record Entry(long[] fields, Server server) {}

  private final @Nullable Entry[] slots = new Entry[1 << SLOT_BITS];
  private final long[] fields = new long[SyncRecord.SERVER_FIELD_LONGS];

  public SyncRecordServerCache() {}

  /**
   * Returns the record's server. On a miss, the server is decoded and replaces the entry in its
   * slot.
   */
  Server serverOf(SyncRecord record) {
    record.copyServerFields(fields);
    long hash = 0;
    for (long field : fields) {
      // Fibonacci hashing: the factor is 2^64 divided by the golden ratio, and the top bits select
      // the slot.
      hash = (Long.rotateLeft(hash, 29) ^ field) * 0x9e3779b97f4a7c15L;
    }
    int slot = (int) (hash >>> (Long.SIZE - SLOT_BITS));
    Entry entry = slots[slot];
    if (entry == null || !Arrays.equals(entry.fields, fields)) {
      entry = new Entry(fields.clone(), record.server());
      slots[slot] = entry;
    }
    return entry.server;
  }
}
