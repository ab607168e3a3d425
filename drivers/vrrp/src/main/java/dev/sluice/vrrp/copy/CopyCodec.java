package dev.sluice.vrrp.copy;

import dev.sluice.linux.socket.SocketFilter;
import dev.sluice.vrrp.copy.CopyMessage.Copy;
import dev.sluice.vrrp.copy.CopyMessage.Reply;
import dev.sluice.vrrp.copy.CopyMessage.Request;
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
 * Writes and reads the datagrams (docs/development/vrrp.md#the-datagram). Each one is signed with
 * both keys of a rotation, so directors understand each other while they share either key. Used by
 * one thread at a time.
 */
public final class CopyCodec {
  /** The IP protocol of the datagrams: UDP. */
  public static final int IP_PROTOCOL = 17;

  /** The bytes of a UDP header. */
  public static final int UDP_HEADER = 8;

  /** The bytes before the packet of a copy. */
  public static final int HEADER_BYTES = 64;

  private static final int MAGIC = 0x56525250; // "VRRP"
  private static final List<Integer> KEY_ID_OFFSETS = List.of(4, 24);
  private static final int TAG_BYTES = 16;
  private static final int SIGNED_FROM = 44;
  private static final int REQUEST = 1;
  private static final int REPLY = 2;
  private static final int COPY = 3;
  private static final int MIN_BYTES = HEADER_BYTES + 2 * Long.BYTES;

  private final List<Key> keys;

  private record Key(int id, Mac mac) {}

  /**
   * Prepares the keys, which loads the JDK's provider: not for the VRRP thread.
   *
   * @param secrets one or two, derived from the cluster's keys
   */
  public CopyCodec(List<byte[]> secrets) {
    if (secrets.isEmpty() || secrets.size() > KEY_ID_OFFSETS.size()) {
      throw new IllegalArgumentException(secrets.size() + " keys");
    }
    keys = secrets.stream().map(CopyCodec::key).toList();
  }

  private static Key key(byte[] secret) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(secret, "HmacSHA256"));
      byte[] digest = mac.doFinal("key ID".getBytes(StandardCharsets.US_ASCII));
      return new Key(ByteBuffer.wrap(digest).getInt(), mac);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java has HMAC-SHA-256, for keys of any length", e);
    }
  }

  /** A filter for a raw socket that passes the datagrams to a port that have one of our key IDs. */
  public SocketFilter withOurKeysTo(int port) {
    return datagramsTo(port)
        .anyWord(
            KEY_ID_OFFSETS.stream().map(at -> UDP_HEADER + at).toList(),
            keys.stream().map(Key::id).toList());
  }

  /** A filter for a raw socket that passes the datagrams of this format to a port. */
  public static SocketFilter datagramsTo(int port) {
    return new SocketFilter().half(2, port).anyWord(List.of(UDP_HEADER), List.of(MAGIC));
  }

  /** Writes a signed datagram at the start of {@code out}, and returns its length. */
  public int write(CopyMessage message, InetAddress from, InetAddress to, MemorySegment out) {
    ByteBuffer bytes = out.asByteBuffer().putInt(MAGIC).position(SIGNED_FROM);
    int kind =
        switch (message) {
          case Request _ -> REQUEST;
          case Reply _ -> REPLY;
          case Copy _ -> COPY;
        };
    bytes.putInt(kind).putLong(message.session()).putLong(message.clock());
    switch (message) {
      case Request _ -> bytes.putLong(0).putLong(0); // as long as the reply: no amplification
      case Reply reply -> bytes.putLong(reply.requestSession()).putLong(reply.requestClock());
      case Copy copy -> bytes.put(copy.packet().asByteBuffer());
    }
    bytes.flip();
    for (int slot = 0; slot < KEY_ID_OFFSETS.size(); slot++) {
      int at = KEY_ID_OFFSETS.get(slot);
      if (slot < keys.size()) {
        Key key = keys.get(slot);
        bytes.putInt(at, key.id).put(at + Integer.BYTES, tag(key, bytes, from, to));
      } else {
        bytes.put(at, new byte[Integer.BYTES + TAG_BYTES]);
      }
    }
    return bytes.limit();
  }

  /** Reads a datagram; null: it is not authentic (V-91), or of a kind that we do not know. */
  public @Nullable CopyMessage read(MemorySegment datagram, InetAddress from, InetAddress to) {
    ByteBuffer bytes = datagram.asByteBuffer();
    if (bytes.limit() < MIN_BYTES || bytes.getInt(0) != MAGIC || !isAuthentic(bytes, from, to)) {
      return null;
    }
    int kind = bytes.position(SIGNED_FROM).getInt();
    long session = bytes.getLong();
    long clock = bytes.getLong();
    return switch (kind) {
      case REQUEST -> new Request(session, clock);
      case REPLY -> new Reply(session, clock, bytes.getLong(), bytes.getLong());
      case COPY -> new Copy(session, clock, datagram.asSlice(HEADER_BYTES));
      default -> null;
    };
  }

  private boolean isAuthentic(ByteBuffer bytes, InetAddress from, InetAddress to) {
    for (Key key : keys) {
      for (int at : KEY_ID_OFFSETS) {
        if (bytes.getInt(at) == key.id) {
          byte[] tag = new byte[TAG_BYTES];
          bytes.get(at + Integer.BYTES, tag);
          return MessageDigest.isEqual(tag, tag(key, bytes, from, to));
        }
      }
    }
    return false;
  }

  /** Covers both addresses, so that a datagram is worthless if reflected or sent to a third one. */
  private static byte[] tag(Key key, ByteBuffer bytes, InetAddress from, InetAddress to) {
    byte[] source = from.getAddress();
    key.mac.update((byte) source.length);
    key.mac.update(source);
    key.mac.update(to.getAddress());
    key.mac.update(bytes.slice(SIGNED_FROM, bytes.limit() - SIGNED_FROM));
    return Arrays.copyOf(key.mac.doFinal(), TAG_BYTES);
  }
}
