package dev.sluice.linux.bpf;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.MemoryMapping;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;
import java.util.function.LongConsumer;

/**
 * Reads a BPF ring buffer whose records are one 64-bit word each. Its map's descriptor is readable
 * while it has any. libbpf's reader would need an upcall, which is slow to link at a start.
 */
public final class RingBuffer {
  private static final VarHandle INT = JAVA_INT.varHandle();
  private static final VarHandle LONG = JAVA_LONG.varHandle();
  private static final int HEADER_BYTES = 8;
  private static final int BUSY = 1 << 31;

  private final MemorySegment consumer;
  private final MemorySegment producer;
  private final MemorySegment data;

  RingBuffer(int fd, int bytes, Arena arena, String what) {
    long page = MemoryMapping.pageBytes();
    consumer = MemoryMapping.of(fd, page, arena, what);
    producer = MemoryMapping.readOnly(fd, page, page + bytes, arena, what);
    data = producer.asSlice(page);
  }

  /** Takes the words that are there now, oldest first. */
  public void drain(LongConsumer reader) {
    long position = (long) LONG.getAcquire(consumer, 0L);
    long end = (long) LONG.getAcquire(producer, 0L);
    while (position < end) {
      long at = position % data.byteSize();
      if (((int) INT.getAcquire(data, at) & BUSY) != 0) {
        return;
      }
      long word = data.get(JAVA_LONG, at + HEADER_BYTES);
      position += HEADER_BYTES + Long.BYTES;
      LONG.setVolatile(consumer, 0L, position);
      reader.accept(word);
    }
  }
}
