package dev.sluice.sync.ipvs;

import dev.sluice.lvs.connection.KernelConnection;
import dev.sluice.lvs.connection.KernelConnectionTable;
import dev.sluice.lvs.connection.SyncedConnection;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Reads all connections of the kernel's IPVS, page by page, for a peer that needs a full copy.
 *
 * <p>Older kernels find their place in the listing by counting entries from the start, once for
 * every 4 kB. Each entry that has expired before that place makes them skip another one, which may
 * be an idle connection that nothing else would report. So the table is read again until a pass
 * finds no such connection that the earlier passes have missed. One thread at a time may use this
 * class.
 */
final class KernelTableListing implements AutoCloseable {
  private static final int PAGE_ENTRIES = 2_000;
  private static final int MAX_PASSES = 5;

  /** A Bloom filter of 4 MB. With a million entries, it mistakes a new one once in 1,500 times. */
  private static final int SEEN_BITS = 25;

  private static final int SEEN_HASHES = 3;
  private static final long NANOS_PER_HUNDREDTH = 10_000_000;

  private final KernelConnectionTable kernel;
  private final LongSupplier clock;
  private final long startNanos;
  private final BitSet seen = new BitSet();
  private Stream<KernelConnection> file;
  private Iterator<KernelConnection> remaining;
  private int pass = 1;
  private boolean needsAnotherPass = true;

  KernelTableListing(KernelConnectionTable kernel, LongSupplier clock) {
    this.kernel = kernel;
    this.clock = clock;
    startNanos = clock.getAsLong();
    file = kernel.list();
    remaining = file.iterator();
  }

  boolean hasNextPage() {
    return remaining.hasNext() || (needsAnotherPass && pass < MAX_PASSES);
  }

  /** Returns some connections that no earlier page had, without handshakes. */
  List<SyncedConnection> nextPage(KernelEntryConverter converter) {
    if (!remaining.hasNext()) {
      file.close();
      file = kernel.list();
      remaining = file.iterator();
      pass++;
      needsAnotherPass = false;
    }
    long elapsed = (clock.getAsLong() - startNanos) / NANOS_PER_HUNDREDTH;
    List<SyncedConnection> page = new ArrayList<>();
    for (int i = 0; i < PAGE_ENTRIES && remaining.hasNext(); i++) {
      SyncedConnection c = converter.convertInAnyState(remaining.next());
      if (c != null && !c.state().isHandshake() && (markSeen(c) || pass == 1)) {
        page.add(c);
        // The kernel rounds the remaining time down, so an entry may seem a second older.
        needsAnotherPass |= c.idle() > elapsed + 100;
      }
    }
    return page;
  }

  /** Returns whether the connection is new. */
  private boolean markSeen(SyncedConnection connection) {
    long hash = ConnectionFingerprint.ofEntry(connection);
    boolean isNew = false;
    for (int i = 0; i < SEEN_HASHES; i++) {
      int bit = (int) (((int) hash + i * (hash >>> Integer.SIZE)) & ((1 << SEEN_BITS) - 1));
      isNew |= !seen.get(bit);
      seen.set(bit);
    }
    return isNew;
  }

  @Override
  public void close() {
    file.close();
  }
}
