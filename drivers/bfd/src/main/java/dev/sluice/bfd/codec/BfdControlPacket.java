package dev.sluice.bfd.codec;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.nio.ByteOrder.BIG_ENDIAN;

import dev.sluice.bfd.BfdState;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * The fields of a BFD control packet (RFC 5880 4.1), without the authentication section. {@link
 * ControlPacketDecoder} reads a packet, and {@link #write} encodes one.
 *
 * @param diagnostic the diagnostic code, 0 to 31
 * @param poll the Poll bit: the sender requests an immediate response
 * @param fin the Final bit: this packet responds to a poll
 * @param independent the C bit: the session survives a restart of the sender's control plane
 * @param demand the Demand bit: the sender wants no periodic packets while both ends are Up
 * @param multiplier Detect Mult, 1 to 255
 * @param mine My Discriminator: that of the sender, never 0
 * @param yours Your Discriminator: that of the receiver, or 0 if the sender does not know it
 * @param minTxMicros Desired Min TX Interval
 * @param minRxMicros Required Min RX Interval; 0 requests no periodic packets
 * @param minEchoMicros Required Min Echo RX Interval; 0 means that echo packets are not returned
 */
public record BfdControlPacket(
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
  /** The length of a packet without authentication, in bytes. */
  public static final int LENGTH = 24;

  /** The length of a packet with the largest authentication section (SHA1), in bytes. */
  public static final int MAX_LENGTH = LENGTH + 28;

  static final int VERSION = 1;
  static final int POLL = 0x20;
  static final int FINAL = 0x10;
  static final int INDEPENDENT = 0x08;
  static final int AUTHENTICATED = 0x04;
  static final int DEMAND = 0x02;
  static final int MULTIPOINT = 0x01;

  static final ValueLayout.OfInt INT = JAVA_INT_UNALIGNED.withOrder(BIG_ENDIAN);

  /** Encodes the packet without an authentication section, and returns {@link #LENGTH}. */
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
