package dev.sluice.report.metrics;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/**
 * An append-only buffer of variable-length integers and bytes, which can be read any number of
 * times in the order of writing. {@link MetricSampleTable} stores its rows in it during one scrape,
 * on one thread.
 *
 * <p>Full pieces of the buffer are moved off the heap, so that they cause no garbage collection,
 * which would pause VRRP. The metrics of 100,000 servers and their checks take 2 MB of heap this
 * way, compared with 28 MB for each scrape in plain arrays.
 */
final class OffHeapBuffer {
  private static final int PIECE_BYTES = 16 << 10;

  /** The maximum size of an encoded {@code long}. Each byte holds seven bits. */
  private static final int MAX_VARINT_BYTES = 10;

  private final Arena arena;
  private final List<MemorySegment> pieces = new ArrayList<>();
  private byte[] piece = new byte[PIECE_BYTES];
  private int end;

  /** Creates an empty buffer whose contents live as long as the arena. */
  OffHeapBuffer(Arena arena) {
    this.arena = arena;
  }

  /**
   * Starts a new piece if the current one cannot take this many bytes. A value is never split
   * between two pieces.
   */
  private void ensureCapacity(int bytes) {
    if (end + bytes > piece.length) {
      MemorySegment kept = arena.allocate(end);
      MemorySegment.copy(piece, 0, kept, JAVA_BYTE, 0, end);
      pieces.add(kept);
      end = 0;
      piece = bytes > piece.length ? new byte[bytes] : piece;
    }
  }

  void add(long number) {
    ensureCapacity(MAX_VARINT_BYTES);
    long rest = number;
    while ((rest & ~0x7fL) != 0) {
      piece[end++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    piece[end++] = (byte) rest;
  }

  void add(byte[] text, int from, int length) {
    ensureCapacity(length);
    System.arraycopy(text, from, piece, end, length);
    end += length;
  }

  /** Returns a reader that starts at the beginning. Nothing may be added after this call. */
  Reader reader() {
    return new Reader();
  }

  /**
   * Reads the buffer. The caller must read numbers and bytes in the same sequence in which they
   * were written.
   */
  final class Reader {
    private int next;
    private byte[] from = {};
    private int at;
    private int length;

    private void nextPiece() {
      at = 0;
      if (next == pieces.size()) {
        from = piece;
        length = end;
        return;
      }
      MemorySegment kept = pieces.get(next++);
      length = (int) kept.byteSize();
      from = from.length < length ? new byte[length] : from;
      MemorySegment.copy(kept, JAVA_BYTE, 0, from, 0, length);
    }

    long number() {
      if (at == length) {
        nextPiece();
      }
      byte bits = from[at++];
      long value = bits & 0x7fL;
      for (int shift = 7; bits < 0; shift += 7) {
        bits = from[at++];
        value |= (bits & 0x7fL) << shift;
      }
      return value;
    }

    void text(byte[] into, int start, int bytes) {
      if (at == length && bytes > 0) {
        nextPiece();
      }
      System.arraycopy(from, at, into, start, bytes);
      at += bytes;
    }
  }
}
