package dev.sluice.bfd.codec;

import static dev.sluice.bfd.codec.BfdControlPacket.INT;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdState;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * A reusable decoder of BFD control packets, which reads the fields directly from the receive
 * buffer without allocating. It is used by one thread.
 *
 * <p>The receiver follows the order of RFC 5880 6.8.6. First, {@link #load} makes the checks that
 * need no session. The receiver then finds the session by {@link #yourDiscriminator}, or by address
 * if that is 0. Finally, the session's {@link BfdAuthenticator} verifies the authentication.
 */
public final class ControlPacketDecoder {
  private static final int MIN_AUTHENTICATED_LENGTH = 26;

  MemorySegment data = MemorySegment.NULL;
  private int length;

  public ControlPacketDecoder() {}

  /**
   * Loads and validates a datagram's payload, which must stay unchanged until the next call.
   *
   * @return the reason to drop the packet, or null if it is well-formed
   */
  public @Nullable BfdCounter load(MemorySegment payload, int bytes) {
    data = payload;
    length = 0;
    if (bytes == 0) {
      return BfdCounter.TRUNCATED;
    }
    if ((payload.get(JAVA_BYTE, 0) & 0xff) >>> 5 != BfdControlPacket.VERSION) {
      return BfdCounter.VERSION;
    }
    if (bytes < 4) {
      return BfdCounter.TRUNCATED;
    }
    int stated = payload.get(JAVA_BYTE, 3) & 0xff;
    if (stated < (authenticated() ? MIN_AUTHENTICATED_LENGTH : BfdControlPacket.LENGTH)) {
      return BfdCounter.LENGTH;
    }
    if (stated > bytes) {
      return BfdCounter.TRUNCATED;
    }
    length = stated;
    if (multiplier() == 0) {
      return BfdCounter.ZERO_MULTIPLIER;
    }
    if (flag(BfdControlPacket.MULTIPOINT)) {
      return BfdCounter.MULTIPOINT;
    }
    if (myDiscriminator() == 0) {
      return BfdCounter.ZERO_DISCRIMINATOR;
    }
    if (yourDiscriminator() == 0 && state().isInitOrUp()) {
      return BfdCounter.MISSING_DISCRIMINATOR;
    }
    return null;
  }

  private boolean flag(int bit) {
    return (data.get(JAVA_BYTE, 1) & bit) != 0;
  }

  /** Returns whether the packet has an authentication section. */
  public boolean authenticated() {
    return flag(BfdControlPacket.AUTHENTICATED);
  }

  /** Returns the sender's state. */
  public BfdState state() {
    return BfdState.of((data.get(JAVA_BYTE, 1) & 0xff) >>> 6);
  }

  /** Returns the sender's detection multiplier. */
  public int multiplier() {
    return data.get(JAVA_BYTE, 2) & 0xff;
  }

  /** Returns the field My Discriminator, which is the sender's ID for the session. */
  public int myDiscriminator() {
    return data.get(INT, 4);
  }

  /**
   * Returns the field Your Discriminator, which is our ID for the session, or 0 if the sender does
   * not know it yet.
   */
  public int yourDiscriminator() {
    return data.get(INT, 8);
  }

  /** Returns the packet's length in bytes, including the authentication section. */
  int length() {
    return length;
  }

  /** Returns all fields as a newly allocated record. */
  public BfdControlPacket packet() {
    return new BfdControlPacket(
        data.get(JAVA_BYTE, 0) & 0x1f,
        state(),
        flag(BfdControlPacket.POLL),
        flag(BfdControlPacket.FINAL),
        flag(BfdControlPacket.INDEPENDENT),
        flag(BfdControlPacket.DEMAND),
        multiplier(),
        myDiscriminator(),
        yourDiscriminator(),
        data.get(INT, 12) & 0xffff_ffffL,
        data.get(INT, 16) & 0xffff_ffffL,
        data.get(INT, 20) & 0xffff_ffffL);
  }
}
