package dev.sluice.bfd.codec;

import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;

import org.jspecify.annotations.Nullable;

/**
 * Caches a peer's last packet: in the steady state it says the same again and again, and no object
 * is made of it.
 */
public final class LastPacket {
  private long first;
  private long second;
  private long third;
  private @Nullable ControlPacket packet;

  /** Nothing was heard yet. */
  public LastPacket() {}

  /** The decoder's packet: the same object as before where it says the same. */
  public ControlPacket of(ControlDecoder decoder) {
    long a = decoder.data.get(JAVA_LONG_UNALIGNED, 0);
    long b = decoder.data.get(JAVA_LONG_UNALIGNED, 8);
    long c = decoder.data.get(JAVA_LONG_UNALIGNED, 16);
    ControlPacket last = packet;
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
