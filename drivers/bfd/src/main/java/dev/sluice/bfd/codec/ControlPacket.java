package dev.sluice.bfd.codec;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.nio.ByteOrder.BIG_ENDIAN;

import dev.sluice.bfd.BfdState;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * The fields of a control packet (RFC 5880 4.1), without its authentication.
 *
 * @param diagnostic 0 to 31
 * @param poll P: the sender wants an answer at once
 * @param fin F: this is the answer
 * @param independent C: the session survives a restart of the sender's control plane
 * @param demand D: the sender wants no periodic packets while both are Up
 * @param multiplier 1 to 255
 * @param mine the sender's discriminator, never 0
 * @param yours the receiver's; 0: not known to the sender
 * @param minTxMicros Desired Min TX Interval
 * @param minRxMicros Required Min RX Interval; 0: no periodic packets, please
 * @param minEchoMicros Required Min Echo RX Interval; 0: echo is not answered
 */
public record ControlPacket(
    int diagnostic,
    BfdState state,
    boolean poll,
    boolean fin,
    boolean independent,
    boolean demand,
    int multiplier,
    int mine,
    int yours,
    long minTxMicros,
    long minRxMicros,
    long minEchoMicros) {
  /** Bytes without authentication. */
  public static final int LENGTH = 24;

  /** Bytes with the longest authentication section. */
  public static final int MOST = LENGTH + 28;

  static final int VERSION = 1;
  static final int POLL = 0x20;
  static final int FINAL = 0x10;
  static final int INDEPENDENT = 0x08;
  static final int AUTHENTICATED = 0x04;
  static final int DEMAND = 0x02;
  static final int MULTIPOINT = 0x01;

  static final ValueLayout.OfInt INT = JAVA_INT_UNALIGNED.withOrder(BIG_ENDIAN);

  /** Writes the packet, without authentication; returns {@link #LENGTH}. */
  public int write(MemorySegment out) {
    out.set(JAVA_BYTE, 0, (byte) (VERSION << 5 | diagnostic));
    out.set(
        JAVA_BYTE,
        1,
        (byte)
            (state.wire() << 6
                | (poll ? POLL : 0)
                | (fin ? FINAL : 0)
                | (independent ? INDEPENDENT : 0)
                | (demand ? DEMAND : 0)));
    out.set(JAVA_BYTE, 2, (byte) multiplier);
    out.set(JAVA_BYTE, 3, (byte) LENGTH);
    out.set(INT, 4, mine);
    out.set(INT, 8, yours);
    out.set(INT, 12, (int) minTxMicros);
    out.set(INT, 16, (int) minRxMicros);
    out.set(INT, 20, (int) minEchoMicros);
    return LENGTH;
  }
}
