package dev.sluice.lvs.scheduler;

import java.nio.ByteBuffer;

/**
 * The keyed hash function SipHash (Aumasson and Bernstein, 2012), matching {@code
 * include/siphash.h} of the BPF programs. SipHash-2-4 verifies the signatures of sync records, the
 * UDP datagrams with which a director reports new connections to its peers. SipHash-1-3 fills the
 * Maglev tables of {@link HashSchedulerTable}.
 *
 * <p>The static methods are thread-safe. An instance holds the state of a single computation.
 */
public final class SipHash {
  private long v0;
  private long v1;
  private long v2;
  private long v3;

  private SipHash(long first, long second) {
    v0 = first ^ 0x736f6d6570736575L;
    v1 = second ^ 0x646f72616e646f6dL;
    v2 = first ^ 0x6c7967656e657261L;
    v3 = second ^ 0x7465646279746573L;
  }

  /**
   * Computes SipHash-2-4 of a byte range whose length is a multiple of 8.
   *
   * @param words the buffer, whose byte order must be little-endian
   * @param from the index of the first byte
   * @param to the index after the last byte
   */
  public static long of(ByteBuffer words, int from, int to, long firstKey, long secondKey) {
    SipHash s = new SipHash(firstKey, secondKey);
    for (int offset = from; offset < to; offset += Long.BYTES) {
      s.absorb(words.getLong(offset));
    }
    // SipHash ends a message with a word whose top byte is the message's length.
    s.absorb((long) (to - from) << 56);
    s.v2 ^= 0xff;
    for (int i = 0; i < 4; i++) {
      s.round();
    }
    return s.v0 ^ s.v1 ^ s.v2 ^ s.v3;
  }

  private void absorb(long word) {
    v3 ^= word;
    round();
    round();
    v0 ^= word;
  }

  /**
   * Returns the lower 32 bits of SipHash-1-3 of one 32-bit value, as the kernel's Maglev scheduler
   * uses it.
   *
   * @param key the value of both halves of the 128-bit key
   */
  static int hashInt(int value, long key) {
    SipHash s = new SipHash(key, key);
    long message = 4L << 56 | Integer.toUnsignedLong(value);
    s.v3 ^= message;
    s.round();
    s.v0 ^= message;
    s.v2 ^= 0xff;
    s.round();
    s.round();
    s.round();
    return (int) (s.v0 ^ s.v1 ^ s.v2 ^ s.v3);
  }

  private void round() {
    v0 += v1;
    v1 = Long.rotateLeft(v1, 13) ^ v0;
    v0 = Long.rotateLeft(v0, 32);
    v2 += v3;
    v3 = Long.rotateLeft(v3, 16) ^ v2;
    v0 += v3;
    v3 = Long.rotateLeft(v3, 21) ^ v0;
    v2 += v1;
    v1 = Long.rotateLeft(v1, 17) ^ v2;
    v2 = Long.rotateLeft(v2, 32);
  }
}
