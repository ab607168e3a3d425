package dev.sluice.bfd.codec;

import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;

import org.jspecify.annotations.Nullable;

/**
 * Caches the last decoded packet of one peer, to avoid an allocation for each packet. In the steady
 * state a peer repeats the same 24 bytes, so the cache compares them as three longs and reuses the
 * {@link BfdControlPacket}. Each session has one, which only the BFD thread uses.
 */
public final class LastPacketCache {
  private long first;
  private long second;
  private long third;
  private @Nullable BfdControlPacket packet;

  /** Creates an empty cache. */
  public LastPacketCache() {}

  /** Returns the decoder's current packet, as the cached object if its fields are unchanged. */
  public BfdControlPacket of(ControlPacketDecoder decoder) {
    long a = decoder.data.get(JAVA_LONG_UNALIGNED, 0);
    long b = decoder.data.get(JAVA_LONG_UNALIGNED, 8);
    long c = decoder.data.get(JAVA_LONG_UNALIGNED, 16);
    BfdControlPacket last = packet;
    if (last == null || a != first || b != second || c != third) {
      first = a;
      second = b;
      third = c;
      last = decoder.packet();
      packet = last;
    }
    return last;
  }
}
