package dev.sluice.vrrp.codec;

import static dev.sluice.linux.socket.InternetChecksum.LONG;
import static dev.sluice.linux.socket.InternetChecksum.SHORT;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.vrrp.VrrpCounter;
import java.lang.foreign.MemorySegment;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Signs and verifies adverts with {@code auth_hmac}, a nonstandard extension of keepalived 2.4.2
 * and later.
 *
 * <p>A 28-byte trailer follows the VRRP message. It holds an HMAC-SHA-256 truncated to 128 bits,
 * and a 64-bit sequence number that is derived from the wall clock and protects against replays.
 *
 * <pre>
 * offset  bytes  field
 *  0       1     scheme, always 1
 *  1       1     key ID
 *  2       2     reserved
 *  4       4     sequence number: UTC seconds
 *  8       2     sequence number: 1/65536 seconds
 * 10       2     sequence number: counter
 * 12      16     HMAC
 * </pre>
 *
 * <p>The HMAC covers a synthetic header (address family, version, VRID, source address), the
 * message and the trailer. The VRRP checksum and the HMAC field count as zero.
 *
 * <p>An authenticator holds the keys, the last sequence number sent, and the last one received from
 * each sender. Each instance with {@code auth_hmac} has one authenticator, which only the VRRP
 * thread uses.
 */
public final class AdvertHmacAuthenticator {
  /** The size of the trailer in bytes. */
  public static final int TRAILER = 28;

  private static final int SYNTHETIC_HEADER_BYTES = 20;
  private static final int TAG_OFFSET = 12;
  private static final int TAG_BYTES = 16;
  private static final int SCHEME = 1;

  /**
   * How many senders a multicast instance remembers. A new sender replaces the least recently seen
   * one.
   */
  private static final int MAX_MULTICAST_SENDERS = 4;

  /**
   * The mode of {@code auth_hmac}, which decides whether trailers are sent and whether they are
   * required.
   */
  public enum Mode {
    /** Signs outgoing adverts, and drops received adverts without a trailer. */
    ENFORCE(/* signs= */ true, /* requiresTrailer= */ true),
    /** Signs outgoing adverts, and accepts received adverts without a trailer. */
    PERMISSIVE(/* signs= */ true, /* requiresTrailer= */ false),
    /** Does not sign outgoing adverts, but verifies received adverts that have a trailer. */
    RECEIVE_ONLY(/* signs= */ false, /* requiresTrailer= */ false);

    private final boolean signs;
    private final boolean requiresTrailer;

    Mode(boolean signs, boolean requiresTrailer) {
      this.signs = signs;
      this.requiresTrailer = requiresTrailer;
    }

    /** Returns whether outgoing adverts carry a trailer. */
    public boolean signs() {
      return signs;
    }

    /** Returns whether a received advert without a trailer is dropped. */
    public boolean requiresTrailer() {
      return requiresTrailer;
    }
  }

  private record Key(int id, Mac mac) {}

  /** The replay state of one sender, whose address is {@code high} and {@code low}. */
  private static final class Sender {
    long high;
    long low;
    long lastSequence;

    /**
     * The value of {@code useCounter} at the sender's last valid advert, or 0 if this entry is
     * free.
     */
    long lastUse;
  }

  private final List<Key> keys = new ArrayList<>();
  private final Key activeKey;
  private final Mode mode;
  private final boolean checksTimestamps;
  private final long windowSeconds;
  private final Sender[] senders;
  private final byte[] input;
  private final byte[] digest = new byte[32];
  private final byte[] tag = new byte[TAG_BYTES];
  private final byte[] trailer = new byte[TRAILER];
  private final MemorySegment trailerSegment = MemorySegment.ofArray(trailer);
  private long lastSentSequence;
  private long useCounter;

  /**
   * Creates an authenticator that has not sent or received anything.
   *
   * @param activeKeyId the ID of the signing key, which must be one of {@code keys}
   * @param checksTimestamps whether the time in a sequence number must also be close to the local
   *     clock
   * @param windowSeconds how far that time may differ from the local clock
   * @param peerCount the number of unicast peers, or 0 for multicast
   */
  public AdvertHmacAuthenticator(
      List<HmacKey> keys,
      int activeKeyId,
      Mode mode,
      boolean checksTimestamps,
      long windowSeconds,
      int peerCount) {
    Key found = null;
    for (HmacKey key : keys) {
      Key prepared = new Key(key.id(), createMac(key));
      this.keys.add(prepared);
      if (key.id() == activeKeyId) {
        found = prepared;
      }
    }
    if (found == null) {
      throw new IllegalArgumentException("no auth_hmac key " + activeKeyId);
    }
    activeKey = found;
    this.mode = mode;
    this.checksTimestamps = checksTimestamps;
    this.windowSeconds = windowSeconds;
    senders = new Sender[peerCount == 0 ? MAX_MULTICAST_SENDERS : peerCount];
    for (int i = 0; i < senders.length; i++) {
      senders[i] = new Sender();
    }
    input = new byte[SYNTHETIC_HEADER_BYTES + AdvertEncoder.MAX_MESSAGE + TRAILER];
  }

  private static Mac createMac(HmacKey key) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key.octets(), "HmacSHA256"));
      return mac;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has HmacSHA256", e);
    }
  }

  public Mode mode() {
    return mode;
  }

  /**
   * Converts a wall-clock time into a sequence number whose counter is 0. The upper 32 bits are
   * seconds, and the next 16 bits are 1/65536 seconds.
   */
  public static long clock(long utcMillis) {
    long seconds = Math.floorDiv(utcMillis, 1000L);
    long fraction = Math.floorMod(utcMillis, 1000L) * 65_536 / 1000;
    return (seconds << 32) | (fraction << 16);
  }

  /**
   * Returns the next sequence number: the clock, or the last number plus one if that is greater. If
   * timestamps are checked and the clock was set back by more than the window, the sequence
   * restarts at the clock.
   */
  private long nextSequence(long clock) {
    long next = lastSentSequence + 1;
    if (lastSentSequence == 0 || clock - next > 0) {
      next = clock;
    } else if (checksTimestamps && (lastSentSequence >>> 32) - (clock >>> 32) > windowSeconds) {
      next = clock;
    }
    lastSentSequence = next;
    return next;
  }

  /**
   * Signs a message with the active key. The packets to all destinations of one advert carry the
   * same trailer.
   *
   * @param clock the current {@link #clock}
   * @return the trailer, which is valid until the next call
   */
  MemorySegment sign(
      MemorySegment packet,
      long offset,
      int length,
      boolean ipv4,
      long sourceHigh,
      long sourceLow,
      long clock) {
    return sign(
        packet, offset, length, ipv4, sourceHigh, sourceLow, activeKey, nextSequence(clock));
  }

  private MemorySegment sign(
      MemorySegment packet,
      long offset,
      int length,
      boolean ipv4,
      long sourceHigh,
      long sourceLow,
      Key key,
      long sequence) {
    trailer[0] = SCHEME;
    trailer[1] = (byte) key.id();
    trailer[2] = 0;
    trailer[3] = 0;
    trailerSegment.set(LONG, 4, sequence);
    hash(key, packet, offset, length, ipv4, sourceHigh, sourceLow, trailerSegment, 0);
    System.arraycopy(digest, 0, trailer, TAG_OFFSET, TAG_BYTES);
    return trailerSegment;
  }

  /**
   * Verifies the trailer that follows a message, and records the sender's sequence number if the
   * trailer is valid.
   *
   * @return the reason to drop the advert, or null if the trailer is valid
   */
  @Nullable VrrpCounter verify(
      MemorySegment packet,
      long offset,
      int length,
      boolean ipv4,
      long sourceHigh,
      long sourceLow,
      long clock) {
    long end = offset + length;
    if (packet.get(JAVA_BYTE, end) != SCHEME || packet.get(SHORT, end + 2) != 0) {
      return VrrpCounter.HMAC_MALFORMED;
    }
    long sequence = packet.get(LONG, end + 4);
    long seconds = sequence >>> 32;
    long nowSeconds = clock >>> 32;
    // The timestamp is checked first, so that a stale packet costs no HMAC computation.
    if (checksTimestamps && Math.abs(nowSeconds - seconds) > windowSeconds) {
      return VrrpCounter.HMAC_STALE;
    }
    Key key = findKey(packet.get(JAVA_BYTE, end + 1) & 0xff);
    if (key == null) {
      return VrrpCounter.HMAC_UNKNOWN_KEY;
    }
    hash(key, packet, offset, length, ipv4, sourceHigh, sourceLow, packet, end);
    MemorySegment.copy(packet, JAVA_BYTE, end + TAG_OFFSET, tag, 0, TAG_BYTES);
    // All bytes are compared, so the time taken does not reveal how many match.
    int difference = 0;
    for (int i = 0; i < TAG_BYTES; i++) {
      difference |= tag[i] ^ digest[i];
    }
    if (difference != 0) {
      return VrrpCounter.HMAC_BAD;
    }
    Sender sender = findSenderOrOldest(sourceHigh, sourceLow);
    boolean known = sender.lastUse != 0 && sender.high == sourceHigh && sender.low == sourceLow;
    if (known
        && checksTimestamps
        && Math.abs(nowSeconds - (sender.lastSequence >>> 32)) > windowSeconds) {
      // The stored number is outside the time window, as after the clocks were set back. Forget it,
      // so that the sender can restart its sequence.
      known = false;
    }
    // Serial number arithmetic: comparing the difference stays correct when the number wraps
    // around.
    if (known && sequence - sender.lastSequence <= 0) {
      return VrrpCounter.HMAC_REPLAY;
    }
    sender.high = sourceHigh;
    sender.low = sourceLow;
    sender.lastSequence = sequence;
    sender.lastUse = ++useCounter;
    return null;
  }

  private @Nullable Key findKey(int id) {
    for (int i = 0; i < keys.size(); i++) {
      Key key = keys.get(i);
      if (key.id() == id) {
        return key;
      }
    }
    return null;
  }

  /** Returns the entry of this sender, or the least recently used entry if the sender has none. */
  private Sender findSenderOrOldest(long high, long low) {
    Sender oldest = senders[0];
    for (Sender sender : senders) {
      if (sender.lastUse != 0 && sender.high == high && sender.low == low) {
        return sender;
      }
      if (sender.lastUse < oldest.lastUse) {
        oldest = sender;
      }
    }
    return oldest;
  }

  private void hash(
      Key key,
      MemorySegment packet,
      long offset,
      int length,
      boolean ipv4,
      long sourceHigh,
      long sourceLow,
      MemorySegment trailerBuffer,
      long trailerOffset) {
    input[0] = (byte) (ipv4 ? 4 : 6);
    input[1] = (byte) ((packet.get(JAVA_BYTE, offset) & 0xf0) >> 4);
    input[2] = packet.get(JAVA_BYTE, offset + 1);
    input[3] = 0;
    // An IPv4 address is left-aligned in the sixteen-byte field.
    putLong(4, ipv4 ? sourceLow << 32 : sourceHigh);
    putLong(12, ipv4 ? 0 : sourceLow);
    MemorySegment.copy(packet, JAVA_BYTE, offset, input, SYNTHETIC_HEADER_BYTES, length);
    // Bytes 6 and 7 of the message are the VRRP checksum.
    input[SYNTHETIC_HEADER_BYTES + 6] = 0;
    input[SYNTHETIC_HEADER_BYTES + 7] = 0;
    int end = SYNTHETIC_HEADER_BYTES + length;
    MemorySegment.copy(trailerBuffer, JAVA_BYTE, trailerOffset, input, end, TAG_OFFSET);
    Arrays.fill(input, end + TAG_OFFSET, end + TRAILER, (byte) 0);
    key.mac().update(input, 0, end + TRAILER);
    try {
      key.mac().doFinal(digest, 0);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("32 bytes hold a SHA-256 digest", e);
    }
  }

  private void putLong(int offset, long value) {
    for (int i = 0; i < 8; i++) {
      input[offset + i] = (byte) (value >>> (56 - 8 * i));
    }
  }
}
