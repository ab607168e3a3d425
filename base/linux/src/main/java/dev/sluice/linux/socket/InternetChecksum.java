package dev.sluice.linux.socket;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/**
 * Computes the Internet checksum, the one's-complement sum of RFC 1071. Callers add up the unfolded
 * sums of the parts of a packet, and pass the total to {@link #fold}. This class also defines the
 * big-endian value layouts of packets' fields.
 */
public final class InternetChecksum {
  public static final ValueLayout.OfShort SHORT =
      ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
  public static final ValueLayout.OfInt INT =
      ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
  public static final ValueLayout.OfLong LONG =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

  private InternetChecksum() {}

  /** Returns the unfolded sum of the 16-bit words in {@code [from, from + length)}. */
  public static long sum(MemorySegment segment, long from, int length) {
    long sum = 0;
    int i = 0;
    for (; i + 1 < length; i += 2) {
      sum += segment.get(SHORT, from + i) & 0xffff;
    }
    if (i < length) {
      sum += (segment.get(JAVA_BYTE, from + i) & 0xff) << 8;
    }
    return sum;
  }

  /** Returns the unfolded sum of the 16-bit words in an array. */
  public static long sum(byte[] bytes) {
    return sum(MemorySegment.ofArray(bytes), 0, bytes.length);
  }

  /**
   * Folds a sum into 16 bits and complements it, which gives the value of the checksum field. The
   * result is 0 if the sum already includes a correct checksum.
   */
  public static int fold(long sum) {
    long folded = sum;
    while (folded >>> 16 != 0) {
      folded = (folded & 0xffff) + (folded >>> 16);
    }
    return (int) (~folded & 0xffff);
  }
}
