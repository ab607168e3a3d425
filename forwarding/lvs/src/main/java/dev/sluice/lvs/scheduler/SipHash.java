package dev.sluice.lvs.scheduler;

import java.nio.ByteBuffer;

/**
 * SipHash (Aumasson and Bernstein, 2012), as {@code include/siphash.h} of the BPF programs has it.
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
   * SipHash-2-4 of whole words.
   *
   * @param words little-endian
   * @param to the index after the last byte
   */
  public static long of(ByteBuffer words, int from, int to, long firstKey, long secondKey) {
    SipHash s = new SipHash(firstKey, secondKey);
    for (int at = from; at < to; at += Long.BYTES) {
      s.absorb(words.getLong(at));
    }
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
   * The lower half of SipHash-1-3 of one 32-bit word, as the kernel's Maglev uses it.
   *
   * @param key both halves of the key
   */
  static int word(int value, long key) {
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
