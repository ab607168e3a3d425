package dev.sluice.vrrp.codec;

import static dev.sluice.linux.socket.InternetChecksum.INT;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.LosslessUtf8;
import java.lang.foreign.MemorySegment;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Signs and verifies the IPsec Authentication Header (AH) of version 2 adverts the way keepalived
 * does (RFC 2338 5.3.6, RFC 2402, HMAC-MD5-96 of RFC 2403).
 *
 * <p>An authenticator holds the key and the sequence number that protects against replays. All
 * routers of the group share one sequence, so a new master continues after the highest number that
 * it has received. Each instance with {@code auth_type AH} has one authenticator, which is not
 * thread-safe.
 *
 * <p>The integrity check value (ICV) covers the IPv4 header with TOS, flags and checksum set to 0.
 * The TTL is set to 0 only for unicast. For multicast it keeps its value of 255, which departs from
 * RFC 4302.
 */
public final class IpsecAhAuthenticator {
  /** The IP protocol number of AH. */
  public static final int IP_PROTOCOL = 51;

  /** The size of the AH header in bytes. */
  public static final int LENGTH = 24;

  private static final int IP_HEADER = 20;
  private static final int SEQUENCE_OFFSET = IP_HEADER + 8;
  private static final int ICV_OFFSET = IP_HEADER + 12;
  private static final int ICV_BYTES = 12;

  private final Mac mac;
  private final byte[] input = new byte[AdvertEncoder.MAX_PACKET];
  private final byte[] digest = new byte[16];
  private final byte[] receivedIcv = new byte[ICV_BYTES];
  private final byte[] expectedIcv = new byte[ICV_BYTES];
  private long highestSequence;

  /** Creates an authenticator whose key is the first eight bytes of the password. */
  public IpsecAhAuthenticator(String password) {
    byte[] key = Arrays.copyOf(LosslessUtf8.bytes(password), 8);
    try {
      mac = Mac.getInstance("HmacMD5");
      mac.init(new SecretKeySpec(key, "HmacMD5"));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has HmacMD5", e);
    }
  }

  /** Returns the highest sequence number sent or received. */
  public long highestSequence() {
    return highestSequence;
  }

  /**
   * Records that a sequence number has been used, so that the next packet sent carries a higher
   * one.
   */
  public void advanceSequenceTo(long sequence) {
    highestSequence = Math.max(highestSequence, sequence);
  }

  /**
   * Writes the next sequence number and the ICV into a packet whose AH header follows a 20-byte
   * IPv4 header.
   */
  void sign(MemorySegment packet, int length, boolean unicast) {
    highestSequence = (highestSequence + 1) & 0xffff_ffffL;
    packet.set(INT, SEQUENCE_OFFSET, (int) highestSequence);
    hash(packet, length, unicast);
    MemorySegment.copy(digest, 0, packet, JAVA_BYTE, ICV_OFFSET, ICV_BYTES);
  }

  /** Returns whether the packet's ICV is correct. */
  boolean hasValidIcv(MemorySegment packet, int length, boolean unicast) {
    hash(packet, length, unicast);
    MemorySegment.copy(packet, JAVA_BYTE, ICV_OFFSET, receivedIcv, 0, ICV_BYTES);
    System.arraycopy(digest, 0, expectedIcv, 0, ICV_BYTES);
    return MessageDigest.isEqual(receivedIcv, expectedIcv);
  }

  /**
   * Records the packet's sequence number as the highest one and returns true, or returns false if
   * the packet is a replay.
   */
  boolean acceptSequence(MemorySegment packet) {
    long sequence = packet.get(INT, SEQUENCE_OFFSET) & 0xffff_ffffL;
    if (sequence <= highestSequence) {
      return false;
    }
    highestSequence = sequence;
    return true;
  }

  private void hash(MemorySegment packet, int length, boolean unicast) {
    MemorySegment.copy(packet, JAVA_BYTE, 0, input, 0, length);
    // Zero the IPv4 header's TOS (byte 1), flags and fragment offset (6 and 7), TTL (8) and
    // checksum (10 and 11).
    input[1] = 0;
    input[6] = 0;
    input[7] = 0;
    if (unicast) {
      input[8] = 0;
    }
    input[10] = 0;
    input[11] = 0;
    Arrays.fill(input, ICV_OFFSET, ICV_OFFSET + ICV_BYTES, (byte) 0);
    mac.update(input, 0, length);
    try {
      mac.doFinal(digest, 0);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("16 bytes hold an MD5 digest", e);
    }
  }
}
