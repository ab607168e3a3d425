package dev.sluice.report.metrics;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/**
 * Numbers and texts that are read as often as one likes, in the order in which they were written.
 * Small numbers take a byte. All but the newest lie outside the heap, so that the collector, which
 * VRRP waits for, has nothing to do with them: the metrics of 100,000 servers and their checks take
 * 2 MB of it, in plain arrays 28 MB at each question.
 */
final class OffHeapBuffer {
  private static final int PIECE = 16 << 10;

  /** Bytes of the largest number, seven bits in each. */
  private static final int LONGEST = 10;

  private final Arena arena;
  private final List<MemorySegment> pieces = new ArrayList<>();
  private byte[] piece = new byte[PIECE];
  private int end;

  /** Nothing yet; what comes lives as long as the arena. */
  OffHeapBuffer(Arena arena) {
    this.arena = arena;
  }

  /** None of them is ever divided between two pieces. */
  private void room(int bytes) {
    if (end + bytes > piece.length) {
      MemorySegment kept = arena.allocate(end);
      MemorySegment.copy(piece, 0, kept, JAVA_BYTE, 0, end);
      pieces.add(kept);
      end = 0;
      piece = bytes > piece.length ? new byte[bytes] : piece;
    }
  }

  void add(long number) {
    room(LONGEST);
    long rest = number;
    while ((rest & ~0x7fL) != 0) {
      piece[end++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    piece[end++] = (byte) rest;
  }

  void add(byte[] text, int from, int length) {
    room(length);
    System.arraycopy(text, from, piece, end, length);
    end += length;
  }

  /** Reads from the beginning; nothing more is written from now on. */
  Reader reader() {
    return new Reader();
  }

  /** Reads what was written, by the same calls. */
  final class Reader {
    private int next;
    private byte[] from = {};
    private int at;
    private int length;

    private void turn() {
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
        turn();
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
        turn();
      }
      System.arraycopy(from, at, into, start, bytes);
      at += bytes;
    }
  }
}
