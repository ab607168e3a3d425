package dev.sluice.linux.bpf;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.MemoryMapping;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;
import java.util.function.LongConsumer;

/**
 * Consumes the records that BPF programs write to a ring buffer map, directly from shared memory.
 * {@link BpfMap#ring} creates it, and one thread at a time may drain it. The map's descriptor is
 * readable while records are waiting.
 *
 * <p>All records must have the same size, 8 bytes less than a power of two, so that no record wraps
 * around the end of the buffer. libbpf's reader is not used, because it needs an upcall, which is
 * slow to link at startup.
 */
public final class BpfRingBufferReader {
  private static final VarHandle INT = JAVA_INT.varHandle();
  private static final VarHandle LONG = JAVA_LONG.varHandle();
  private static final int HEADER_BYTES = 8;
  private static final int BUSY = 1 << 31;

  private final MemorySegment consumer;
  private final MemorySegment producer;
  private final MemorySegment data;

  BpfRingBufferReader(int fd, int bytes, Arena arena, String what) {
    long page = MemoryMapping.pageBytes();
    consumer = MemoryMapping.of(fd, page, arena, what);
    producer = MemoryMapping.readOnly(fd, page, page + bytes, arena, what);
    data = producer.asSlice(page);
  }

  /** A callback for one record. The record's memory is valid only during the call. */
  @FunctionalInterface
  public interface Reader {
    void read(MemorySegment data, long offset);
  }

  /**
   * Passes all waiting records to the reader, oldest first. Each record must be one 64-bit word.
   */
  public void drain(LongConsumer reader) {
    drain(Long.BYTES, Integer.MAX_VALUE, (from, at) -> reader.accept(from.get(JAVA_LONG, at)));
  }

  /** Passes up to {@code maxRecords} of the waiting records to the reader, oldest first. */
  public void drain(int recordBytes, int maxRecords, Reader reader) {
    long step = (long) HEADER_BYTES + recordBytes;
    long position = (long) LONG.getAcquire(consumer, 0L);
    long end = Math.min((long) LONG.getAcquire(producer, 0L), position + maxRecords * step);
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
