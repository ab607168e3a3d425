package dev.sluice.check;

import dev.sluice.linux.HeapLimit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One attempt's part of the response bytes that all attempts keep for a search. Each response is
 * limited, but hundreds of servers that send a large page slowly could still fill the heap.
 */
final class KeptResponseBytes {
  static final String SHORTAGE =
      "the answers that are being searched do not fit into " + HeapLimit.OF_PROCESS.describe();

  /** An ordinary health page is never repeated because of the large pages of other servers. */
  private static final int SMALL_BYTES = 16 << 10;

  private static final AtomicLong TOTAL = new AtomicLong();

  private long bytes;

  /** Records what the attempt keeps now. Returns false if it has to end, and be repeated later. */
  boolean set(long next) {
    long added = next - bytes;
    bytes = next;
    return added == 0
        || TOTAL.addAndGet(added) <= 2 * HeapLimit.OF_PROCESS.inputBytes()
        || next < SMALL_BYTES;
  }
}
