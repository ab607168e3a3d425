package dev.sluice.bfd.codec;

import static dev.sluice.bfd.codec.ControlPacket.INT;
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
 * The authentication of one session: its keys, and the sequence numbers of both directions (RFC
 * 5880 6.7). Used by one thread; allocates nothing per packet.
 *
 * <p>Every packet gets a new number, also where the kind would permit to repeat it: what was
 * recorded before is then of no use to anybody for longer than the peer's window.
 */
public final class Association {
  /** So many packets of the peer may be lost, in units of its multiplier. */
  private static final int WINDOW = 3;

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

  private int heardSequence;
  private boolean heard;
  private long heardNanos;
  private long patienceNanos;

  /**
   * An association.
   *
   * @param firstSequence of the first packet sent; should be random
   */
  public Association(BfdAuthentication authentication, int firstSequence) {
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

  /** The kind and the keys. */
  public BfdAuthentication authentication() {
    return authentication;
  }

  /**
   * The number that the next packet will carry; an association that replaces this goes on there.
   */
  public int nextSequence() {
    return nextSequence;
  }

  // --- sending ----------------------------------------------------------------------------------

  /** Adds the section to a packet of {@link ControlPacket#LENGTH} bytes; answers the new length. */
  public int seal(MemorySegment packet) {
    Kind kind = authentication.kind();
    if (kind == Kind.NONE) {
      return ControlPacket.LENGTH;
    }
    byte[] secret = secrets[0];
    int section = kind.digests() ? DIGEST - TYPE + kind.secretBytes() : 3 + secret.length;
    int length = ControlPacket.LENGTH + section;
    packet.set(JAVA_BYTE, 1, (byte) (packet.get(JAVA_BYTE, 1) | ControlPacket.AUTHENTICATED));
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
   * Judges the packet that a decoder has loaded.
   *
   * @param atNanos when it was received
   * @param detectionNanos the session's detection time, 0 where it has none now; after twice that
   *     without a packet any sequence number is accepted
   * @return why it is dropped; null: it is the peer's
   */
  public @Nullable BfdCounter verify(ControlDecoder decoder, long atNanos, long detectionNanos) {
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
      // A length that differs is a password that differs.
      return section == 3 + secret.length && same(packet, PASSWORD, secret, secret.length)
          ? null
          : BfdCounter.AUTH_FAILED;
    }
    if (section != DIGEST - TYPE + kind.secretBytes()) {
      return BfdCounter.AUTH_LENGTH;
    }
    sum(digest, packet, decoder.length(), secret);
    if (!same(packet, DIGEST, sum, kind.secretBytes())) {
      return BfdCounter.AUTH_FAILED;
    }
    return inOrder(packet.get(INT, SEQUENCE), decoder.multiplier(), atNanos, detectionNanos)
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

  /** Takes as long whether many bytes match or none. */
  private static boolean same(MemorySegment packet, int at, byte[] bytes, int length) {
    int difference = 0;
    for (int i = 0; i < length; i++) {
      difference |= packet.get(JAVA_BYTE, at + i) ^ bytes[i];
    }
    return difference == 0;
  }

  private boolean inOrder(int sequence, int multiplier, long atNanos, long detectionNanos) {
    if (detectionNanos > 0) {
      patienceNanos = 2 * detectionNanos;
    }
    if (heard && atNanos - heardNanos <= patienceNanos) {
      // Numbers go round: what is behind the last one is far ahead of it.
      long ahead = sequence - heardSequence & 0xffff_ffffL;
      long least = authentication.kind().meticulous() ? 1 : 0;
      if (ahead < least || ahead > (long) WINDOW * multiplier) {
        return false;
      }
    }
    heard = true;
    heardSequence = sequence;
    heardNanos = atNanos;
    return true;
  }
}
