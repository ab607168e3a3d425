package dev.sluice.lvs.connection;

import dev.sluice.lvs.connection.SharedConnection.Server;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A cache of the servers that records have named. The plane looks a server up once per object, so
 * it pays to name it by the same object each time. Used from one thread at a time.
 */
public final class RecordServers {
  private static final int SLOT_BITS = 10;

  @SuppressWarnings("ArrayRecordComponent") // never compared as a whole
  private record Entry(long[] fields, Server server) {}

  private final @Nullable Entry[] slots = new Entry[1 << SLOT_BITS];
  private final long[] fields = new long[ConnectionRecord.SERVER_WORDS];

  /** Creates an empty cache. */
  public RecordServers() {}

  Server of(ConnectionRecord record) {
    record.copyServerFields(fields);
    long hash = 0;
    for (long field : fields) {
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
