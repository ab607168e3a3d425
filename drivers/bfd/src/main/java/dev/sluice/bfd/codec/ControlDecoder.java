package dev.sluice.bfd.codec;

import static dev.sluice.bfd.codec.ControlPacket.INT;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdState;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Reads control packets, one after the other, in the order of RFC 5880 6.8.6: {@link #load} makes
 * the checks that need no session; then the session is looked for by {@link #yours} or, if that is
 * 0, by address; then its {@link Association} verifies the authentication. Allocates nothing.
 */
public final class ControlDecoder {
  private static final int WITH_AUTHENTICATION = 26;

  MemorySegment data = MemorySegment.NULL;
  private int length;

  /** A decoder without a packet yet. */
  public ControlDecoder() {}

  /**
   * Takes a datagram's payload, which must stay as it is until the next one.
   *
   * @return why it is dropped; null: it passed
   */
  public @Nullable BfdCounter load(MemorySegment payload, int bytes) {
    data = payload;
    length = 0;
    if (bytes == 0) {
      return BfdCounter.TRUNCATED;
    }
    if ((payload.get(JAVA_BYTE, 0) & 0xff) >>> 5 != ControlPacket.VERSION) {
      return BfdCounter.VERSION;
    }
    if (bytes < 4) {
      return BfdCounter.TRUNCATED;
    }
    int stated = payload.get(JAVA_BYTE, 3) & 0xff;
    if (stated < (authenticated() ? WITH_AUTHENTICATION : ControlPacket.LENGTH)) {
      return BfdCounter.LENGTH;
    }
    if (stated > bytes) {
      return BfdCounter.TRUNCATED;
    }
    length = stated;
    if (multiplier() == 0) {
      return BfdCounter.ZERO_MULTIPLIER;
    }
    if (flag(ControlPacket.MULTIPOINT)) {
      return BfdCounter.MULTIPOINT;
    }
    if (mine() == 0) {
      return BfdCounter.ZERO_DISCRIMINATOR;
    }
    if (yours() == 0 && state().hears()) {
      return BfdCounter.MISSING_DISCRIMINATOR;
    }
    return null;
  }

  private boolean flag(int bit) {
    return (data.get(JAVA_BYTE, 1) & bit) != 0;
  }

  /** Whether it has an authentication section. */
  public boolean authenticated() {
    return flag(ControlPacket.AUTHENTICATED);
  }

  /** The sender's state. */
  public BfdState state() {
    return BfdState.of((data.get(JAVA_BYTE, 1) & 0xff) >>> 6);
  }

  /** The sender's detection multiplier. */
  public int multiplier() {
    return data.get(JAVA_BYTE, 2) & 0xff;
  }

  /** The sender's discriminator. */
  public int mine() {
    return data.get(INT, 4);
  }

  /** Our discriminator, as the sender knows it; 0: not yet. */
  public int yours() {
    return data.get(INT, 8);
  }

  /** Bytes of the packet with its authentication. */
  int length() {
    return length;
  }

  /** All fields; an object each call. */
  public ControlPacket packet() {
    return new ControlPacket(
        data.get(JAVA_BYTE, 0) & 0x1f,
        state(),
        flag(ControlPacket.POLL),
        flag(ControlPacket.FINAL),
        flag(ControlPacket.INDEPENDENT),
        flag(ControlPacket.DEMAND),
        multiplier(),
        mine(),
        yours(),
        data.get(INT, 12) & 0xffff_ffffL,
        data.get(INT, 16) & 0xffff_ffffL,
        data.get(INT, 20) & 0xffff_ffffL);
  }
}
