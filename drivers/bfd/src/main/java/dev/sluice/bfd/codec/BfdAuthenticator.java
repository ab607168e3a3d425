package dev.sluice.bfd.codec;

import static dev.sluice.bfd.codec.BfdControlPacket.INT;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.codec.BfdAuthentication.Kind;
import java.lang.foreign.MemorySegment;
import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Signs the outgoing and verifies the incoming control packets of one BFD session (RFC 5880 6.7).
 * It has the session's keys, and the sequence numbers of both directions. The driver keeps one for
 * each session. It is used only by the BFD thread, and allocates nothing per packet.
 *
 * <p>Every packet gets a new sequence number, even if the authentication type would allow repeating
 * one. A captured packet can therefore be replayed only until the peer's window has moved past it.
 */
public final class BfdAuthenticator {
  /** The sequence number may advance by at most this many times the peer's detection multiplier. */
  private static final int WINDOW = 3;

  // The byte offsets of the authentication section's fields within the packet.
  private static final int TYPE = 24;
  private static final int AUTH_LENGTH = 25;
  private static final int KEY_ID = 26;
  private static final int PASSWORD = 27;
  private static final int SEQUENCE = 28;
  private static final int DIGEST = 32;

  private final BfdAuthentication authentication;
  private final byte[][] secrets;
  private final @Nullable MessageDigest digest;
  private final byte[] input = new byte[256];
  private final byte[] sum = new byte[20];

  /** The sequence number of the next packet that is sent. */
  private int nextSequence;

  private int receivedSequence;
  private boolean sequenceKnown;
  private long lastReceivedNanos;
  private long sequenceTimeoutNanos;

  /**
   * Creates an authenticator.
   *
   * @param firstSequence the sequence number of the first packet sent, which should be random
   */
  public BfdAuthenticator(BfdAuthentication authentication, int firstSequence) {
    this.authentication = authentication;
    this.nextSequence = firstSequence;
    Kind kind = authentication.kind();
    this.secrets = new byte[authentication.keys().size()][];
    for (int i = 0; i < secrets.length; i++) {
      byte[] secret = authentication.keys().get(i).bytes();
      secrets[i] = kind.digests() ? Arrays.copyOf(secret, kind.secretBytes()) : secret;
    }
    try {
      this.digest = kind.digests() ? MessageDigest.getInstance(kind.algorithm) : null;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has " + kind.algorithm, e);
    }
  }

  /** Returns the authentication type and the keys. */
  public BfdAuthentication authentication() {
    return authentication;
  }

  /**
   * Returns the sequence number of the next packet. After a change of keys, the new authenticator
   * continues from it.
   */
  public int nextSequence() {
    return nextSequence;
  }

  // --- sending ----------------------------------------------------------------------------------

  /**
   * Appends the authentication section to a packet of {@link BfdControlPacket#LENGTH} bytes, and
   * returns the new length.
   */
  public int sign(MemorySegment packet) {
    Kind kind = authentication.kind();
    if (kind == Kind.NONE) {
      return BfdControlPacket.LENGTH;
    }
    byte[] secret = secrets[0];
    int section = kind.digests() ? DIGEST - TYPE + kind.secretBytes() : 3 + secret.length;
    int length = BfdControlPacket.LENGTH + section;
    packet.set(JAVA_BYTE, 1, (byte) (packet.get(JAVA_BYTE, 1) | BfdControlPacket.AUTHENTICATED));
    packet.set(JAVA_BYTE, 3, (byte) length);
    packet.set(JAVA_BYTE, TYPE, (byte) kind.wire);
    packet.set(JAVA_BYTE, AUTH_LENGTH, (byte) section);
    packet.set(JAVA_BYTE, KEY_ID, (byte) authentication.keys().getFirst().id());
    if (digest == null) {
      MemorySegment.copy(secret, 0, packet, JAVA_BYTE, PASSWORD, secret.length);
      return length;
    }
    packet.set(JAVA_BYTE, PASSWORD, (byte) 0);
    packet.set(INT, SEQUENCE, nextSequence++);
    sum(digest, packet, length, secret);
    MemorySegment.copy(sum, 0, packet, JAVA_BYTE, DIGEST, kind.secretBytes());
    return length;
  }

  private void sum(MessageDigest with, MemorySegment packet, int length, byte[] secret) {
    MemorySegment.copy(packet, JAVA_BYTE, 0, input, 0, length);
    System.arraycopy(secret, 0, input, DIGEST, secret.length);
    with.update(input, 0, length);
    try {
      int _ = with.digest(sum, 0, sum.length);
    } catch (DigestException e) {
      throw new IllegalStateException("20 bytes hold every digest", e);
    }
  }

  // --- receiving --------------------------------------------------------------------------------

  /**
   * Verifies the authentication of the packet that a decoder has loaded.
   *
   * @param atNanos when the packet was received
   * @param detectionNanos the session's detection time, or 0 if it currently has none; after twice
   *     that time without a packet, any sequence number is accepted
   * @return the reason to drop the packet, or null if it is authentic
   */
  public @Nullable BfdCounter verify(
      ControlPacketDecoder decoder, long atNanos, long detectionNanos) {
    Kind kind = authentication.kind();
    if (!decoder.authenticated()) {
      return kind == Kind.NONE ? null : BfdCounter.AUTH_MISSING;
    }
    if (kind == Kind.NONE) {
      return BfdCounter.AUTH_UNEXPECTED;
    }
    MemorySegment packet = decoder.data;
    if (packet.get(JAVA_BYTE, TYPE) != kind.wire) {
      return BfdCounter.AUTH_TYPE;
    }
    int section = packet.get(JAVA_BYTE, AUTH_LENGTH) & 0xff;
    if (TYPE + section > decoder.length() || section < 4) {
      return BfdCounter.AUTH_LENGTH;
    }
    byte[] secret = secret(packet.get(JAVA_BYTE, KEY_ID) & 0xff);
    if (secret == null) {
      return BfdCounter.AUTH_KEY;
    }
    if (digest == null) {
      // A password of another length is a wrong password, and not a malformed section.
      return section == 3 + secret.length
              && constantTimeEquals(packet, PASSWORD, secret, secret.length)
          ? null
          : BfdCounter.AUTH_FAILED;
    }
    if (section != DIGEST - TYPE + kind.secretBytes()) {
      return BfdCounter.AUTH_LENGTH;
    }
    sum(digest, packet, decoder.length(), secret);
    if (!constantTimeEquals(packet, DIGEST, sum, kind.secretBytes())) {
      return BfdCounter.AUTH_FAILED;
    }
    return acceptSequence(packet.get(INT, SEQUENCE), decoder.multiplier(), atNanos, detectionNanos)
        ? null
        : BfdCounter.AUTH_SEQUENCE;
  }

  private byte @Nullable [] secret(int keyId) {
    for (int i = 0; i < secrets.length; i++) {
      if (authentication.keys().get(i).id() == keyId) {
        return secrets[i];
      }
    }
    return null;
  }

  /** Compares in constant time, to prevent timing attacks. */
  private static boolean constantTimeEquals(
      MemorySegment packet, int at, byte[] bytes, int length) {
    int difference = 0;
    for (int i = 0; i < length; i++) {
      difference |= packet.get(JAVA_BYTE, at + i) ^ bytes[i];
    }
    return difference == 0;
  }

  private boolean acceptSequence(int sequence, int multiplier, long atNanos, long detectionNanos) {
    if (detectionNanos > 0) {
      sequenceTimeoutNanos = 2 * detectionNanos;
    }
    if (sequenceKnown && atNanos - lastReceivedNanos <= sequenceTimeoutNanos) {
      // Sequence numbers wrap around, so an older number appears to be far ahead.
      long ahead = sequence - receivedSequence & 0xffff_ffffL;
      long minAhead = authentication.kind().meticulous() ? 1 : 0;
      if (ahead < minAhead || ahead > (long) WINDOW * multiplier) {
        return false;
      }
    }
    sequenceKnown = true;
    receivedSequence = sequence;
    lastReceivedNanos = atNanos;
    return true;
  }
}
