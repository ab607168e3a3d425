package dev.sluice.vrrp.copy;

import dev.sluice.linux.socket.SocketFilter;
import dev.sluice.vrrp.copy.AdvertCopyMessage.Copy;
import dev.sluice.vrrp.copy.AdvertCopyMessage.Fitness;
import dev.sluice.vrrp.copy.AdvertCopyMessage.Reply;
import dev.sluice.vrrp.copy.AdvertCopyMessage.Request;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Encodes, signs, verifies and decodes the UDP datagrams that carry copies of VRRP adverts. Load
 * balancers (directors) send each other such a copy of every advert, in case the network filters
 * VRRP.
 *
 * <p>A datagram consists of a magic number, two signature slots, the kind of message, the sender's
 * session ID and clock, and the payload. docs/development/vrrp.md#the-datagram has the offsets.
 *
 * <p>During a key rotation, each datagram is signed with both keys, so two directors understand
 * each other as long as they share either key. This class is not thread-safe. The driver creates it
 * outside the VRRP thread, and then hands it to that thread.
 */
public final class AdvertCopyCodec {
  /** The IP protocol number of UDP. */
  public static final int IP_PROTOCOL = 17;

  /** The size of a UDP header in bytes. */
  public static final int UDP_HEADER = 8;

  /** The size of the datagram's header, which precedes the advert in a copy. */
  public static final int HEADER_BYTES = 64;

  private static final int MAGIC = 0x56525250; // "VRRP"

  /**
   * The offsets of the two signature slots. Each slot holds a key ID, followed by the tag made with
   * that key.
   */
  private static final List<Integer> KEY_ID_OFFSETS = List.of(4, 24);

  private static final int TAG_BYTES = 16;

  /** The offset at which the signed part begins, directly after the two signature slots. */
  private static final int SIGNED_OFFSET = 44;

  private static final int REQUEST = 1;
  private static final int REPLY = 2;
  private static final int COPY = 3;
  private static final int COPY_INELIGIBLE = 4;
  private static final int COPY_LINK_LOST = 5;
  private static final int MIN_BYTES = HEADER_BYTES + 2 * Long.BYTES;

  private final List<Key> keys;

  private record Key(int id, Mac mac) {}

  /**
   * Prepares the keys. This may load the JDK's crypto provider, which is too slow for the VRRP
   * thread.
   *
   * @param secrets one or two secrets, derived from the cluster's keys
   */
  public AdvertCopyCodec(List<byte[]> secrets) {
    if (secrets.isEmpty() || secrets.size() > KEY_ID_OFFSETS.size()) {
      throw new IllegalArgumentException(secrets.size() + " keys");
    }
    keys = secrets.stream().map(AdvertCopyCodec::prepareKey).toList();
  }

  private static Key prepareKey(byte[] secret) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(secret, "HmacSHA256"));
      byte[] digest = mac.doFinal("key ID".getBytes(StandardCharsets.US_ASCII));
      return new Key(ByteBuffer.wrap(digest).getInt(), mac);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java has HMAC-SHA-256, for keys of any length", e);
    }
  }

  /**
   * Returns a filter for a raw socket that passes only datagrams of this format that go to the port
   * and carry one of the local key IDs.
   */
  public SocketFilter filterByPortAndKeys(int port) {
    return filterByKeys(filterByPort(port), UDP_HEADER);
  }

  /** Makes a filter require one of the local key IDs in the datagram that begins at an offset. */
  public SocketFilter filterByKeys(SocketFilter filter, int datagramOffset) {
    return filter.anyWord(
        KEY_ID_OFFSETS.stream().map(offset -> datagramOffset + offset).toList(),
        keys.stream().map(Key::id).toList());
  }

  /**
   * Returns a filter for a raw socket that passes only datagrams of this format that go to the
   * port.
   */
  public static SocketFilter filterByPort(int port) {
    // The destination port is the 16-bit value at offset 2 of the UDP header.
    return new SocketFilter().half(2, port).anyWord(List.of(UDP_HEADER), List.of(MAGIC));
  }

  /** Writes a signed datagram at the start of {@code out}, and returns its length. */
  public int write(AdvertCopyMessage message, InetAddress from, InetAddress to, MemorySegment out) {
    ByteBuffer bytes = out.asByteBuffer().putInt(MAGIC).position(SIGNED_OFFSET);
    int kind =
        switch (message) {
          case Request _ -> REQUEST;
          case Reply _ -> REPLY;
          case Copy copy ->
              switch (copy.fitness()) {
                case FIT -> COPY;
                case INELIGIBLE -> COPY_INELIGIBLE;
                case LINK_LOST -> COPY_LINK_LOST;
              };
        };
    bytes.putInt(kind).putLong(message.session()).putLong(message.clock());
    switch (message) {
      // A request is padded to the size of its reply, to prevent amplification attacks.
      case Request _ -> bytes.putLong(0).putLong(0);
      case Reply reply -> bytes.putLong(reply.requestSession()).putLong(reply.requestClock());
      case Copy copy -> bytes.put(copy.packet().asByteBuffer());
    }
    bytes.flip();
    for (int slot = 0; slot < KEY_ID_OFFSETS.size(); slot++) {
      int offset = KEY_ID_OFFSETS.get(slot);
      if (slot < keys.size()) {
        Key key = keys.get(slot);
        bytes.putInt(offset, key.id).put(offset + Integer.BYTES, computeTag(key, bytes, from, to));
      } else {
        bytes.put(offset, new byte[Integer.BYTES + TAG_BYTES]);
      }
    }
    return bytes.limit();
  }

  /**
   * Verifies and decodes a datagram. Returns null if it is not authentic (rule V-91 in
   * docs/development/vrrp.md), or is of an unknown kind.
   */
  public @Nullable AdvertCopyMessage read(
      MemorySegment datagram, InetAddress from, InetAddress to) {
    ByteBuffer bytes = datagram.asByteBuffer();
    if (bytes.limit() < MIN_BYTES || bytes.getInt(0) != MAGIC || !isAuthentic(bytes, from, to)) {
      return null;
    }
    int kind = bytes.position(SIGNED_OFFSET).getInt();
    long session = bytes.getLong();
    long clock = bytes.getLong();
    MemorySegment packet = datagram.asSlice(HEADER_BYTES);
    return switch (kind) {
      case REQUEST -> new Request(session, clock);
      case REPLY -> new Reply(session, clock, bytes.getLong(), bytes.getLong());
      case COPY -> new Copy(session, clock, packet);
      case COPY_INELIGIBLE -> new Copy(session, clock, packet, Fitness.INELIGIBLE);
      case COPY_LINK_LOST -> new Copy(session, clock, packet, Fitness.LINK_LOST);
      default -> null;
    };
  }

  private boolean isAuthentic(ByteBuffer bytes, InetAddress from, InetAddress to) {
    for (Key key : keys) {
      for (int offset : KEY_ID_OFFSETS) {
        if (bytes.getInt(offset) == key.id) {
          byte[] tag = new byte[TAG_BYTES];
          bytes.get(offset + Integer.BYTES, tag);
          return MessageDigest.isEqual(tag, computeTag(key, bytes, from, to));
        }
      }
    }
    return false;
  }

  /**
   * Computes the truncated HMAC of a datagram. The HMAC covers both IP addresses, so a datagram is
   * invalid if it is reflected to its sender or redirected to a third director.
   */
  private static byte[] computeTag(Key key, ByteBuffer bytes, InetAddress from, InetAddress to) {
    byte[] source = from.getAddress();
    key.mac.update((byte) source.length);
    key.mac.update(source);
    key.mac.update(to.getAddress());
    key.mac.update(bytes.slice(SIGNED_OFFSET, bytes.limit() - SIGNED_OFFSET));
    return Arrays.copyOf(key.mac.doFinal(), TAG_BYTES);
  }
}
