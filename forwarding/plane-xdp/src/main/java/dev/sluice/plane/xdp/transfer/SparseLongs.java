package dev.sluice.plane.xdp.transfer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import org.jspecify.annotations.Nullable;

/** An array of zeros outside the heap, which takes memory only where it has been written. */
final class SparseLongs {
  private static final int PAGE = 1 << 13;

  private final @Nullable LongBuffer[] pages;

  SparseLongs(int length) {
    pages = new @Nullable LongBuffer[Math.ceilDiv(length, PAGE)];
  }

  long get(int index) {
    LongBuffer page = pages[index / PAGE];
    return page == null ? 0 : page.get(index % PAGE);
  }

  void set(int index, long value) {
    LongBuffer page = pages[index / PAGE];
    if (page == null) {
      page =
          ByteBuffer.allocateDirect(PAGE * Long.BYTES)
              .order(ByteOrder.nativeOrder())
              .asLongBuffer();
      pages[index / PAGE] = page;
    }
    page.put(index % PAGE, value);
  }
}
