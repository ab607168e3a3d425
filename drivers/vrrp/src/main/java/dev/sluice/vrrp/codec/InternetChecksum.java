package dev.sluice.vrrp.codec;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/**
 * Computes the Internet checksum, the one's-complement sum of RFC 1071. Callers add up the unfolded
 * sums of the parts of a packet, and pass the total to {@link #fold}. This class also defines the
 * big-endian value layouts that the codec uses.
 */
final class InternetChecksum {
  static final ValueLayout.OfShort SHORT =
      ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
  static final ValueLayout.OfInt INT =
      ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
  static final ValueLayout.OfLong LONG =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

  private InternetChecksum() {}

  /** Returns the unfolded sum of the 16-bit words in {@code [from, from + length)}. */
  static long sum(MemorySegment segment, long from, int length) {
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

  /** Returns the unfolded sum of the IPv4 pseudo header of RFC 5798 5.2.8. */
  static long pseudoHeader(int source, int destination, int length) {
    return (source >>> 16)
        + (source & 0xffff)
        + (destination >>> 16)
        + (destination & 0xffff)
        + Advert.IP_PROTOCOL
        + (long) length;
  }

  /** Returns the unfolded sum of the IPv6 pseudo header of RFC 8200 8.1 for a VRRP message. */
  static long pseudoHeader6(
      long sourceHigh, long sourceLow, long destinationHigh, long destinationLow, int length) {
    return sumOfWords(sourceHigh)
        + sumOfWords(sourceLow)
        + sumOfWords(destinationHigh)
        + sumOfWords(destinationLow)
        + Advert.IP_PROTOCOL
        + (long) length;
  }

  /** Returns the sum of the four 16-bit words of a long. */
  static long sumOfWords(long bits) {
    return (bits >>> 48) + (bits >>> 32 & 0xffff) + (bits >>> 16 & 0xffff) + (bits & 0xffff);
  }

  /**
   * Folds a sum into 16 bits and complements it, which gives the value of the checksum field. The
   * result is 0 if the sum already includes a correct checksum.
   */
  static int fold(long sum) {
    long folded = sum;
    while (folded >>> 16 != 0) {
      folded = (folded & 0xffff) + (folded >>> 16);
    }
    return (int) (~folded & 0xffff);
  }
}
