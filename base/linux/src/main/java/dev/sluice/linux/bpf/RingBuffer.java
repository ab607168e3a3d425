package dev.sluice.linux.bpf;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.MemoryMapping;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;
import java.util.function.LongConsumer;

/**
 * Reads a BPF ring buffer whose records have one size, 8 bytes less than a power of two, so that
 * none wraps around. Its map's descriptor is readable while it has any. libbpf's reader would need
 * an upcall, which is slow to link at a start.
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

  /** Reads one record, which is valid until it returns. */
  @FunctionalInterface
  public interface Reader {
    void read(MemorySegment data, long offset);
  }

  /** Takes the records that are there now, each a 64-bit word, oldest first. */
  public void drain(LongConsumer reader) {
    drain(Long.BYTES, Integer.MAX_VALUE, (from, at) -> reader.accept(from.get(JAVA_LONG, at)));
  }

  /** Takes at most so many of the records that are there now, oldest first. */
  public void drain(int recordBytes, int most, Reader reader) {
    long step = (long) HEADER_BYTES + recordBytes;
    long position = (long) LONG.getAcquire(consumer, 0L);
    long end = Math.min((long) LONG.getAcquire(producer, 0L), position + most * step);
    while (position < end) {
      long at = position % data.byteSize();
      if (((int) INT.getAcquire(data, at) & BUSY) != 0) {
        return;
      }
      position += step;
      try {
        reader.read(data, at + HEADER_BYTES);
      } finally {
        LONG.setVolatile(consumer, 0L, position);
      }
    }
  }
}
