package dev.sluice.bfd.codec;

import dev.sluice.linux.LosslessUtf8;
import java.util.List;

/**
 * The authentication settings of a BFD session: the type and the keys (RFC 5880 4.2 to 4.4, 6.7).
 * {@link BfdAuthenticator} applies them to packets.
 *
 * @param keys all keys that are accepted. The first is used for sending, so keys can be rotated
 *     without an interruption
 */
public record BfdAuthentication(Kind kind, List<Key> keys) {
  private static final BfdAuthentication NONE = new BfdAuthentication(Kind.NONE, List.of());

  /** The authentication types of RFC 5880 4.1. */
  public enum Kind {
    NONE(0, 0, ""),
    SIMPLE(1, 16, ""),
    KEYED_MD5(2, 16, "MD5"),
    METICULOUS_MD5(3, 16, "MD5"),
    KEYED_SHA1(4, 20, "SHA-1"),
    METICULOUS_SHA1(5, 20, "SHA-1");

    final int wire;
    private final int secretBytes;
    final String algorithm;

    Kind(int wire, int secretBytes, String algorithm) {
      this.wire = wire;
      this.secretBytes = secretBytes;
      this.algorithm = algorithm;
    }

    /** Returns the maximum length of a secret in bytes, which is also the length of a digest. */
    public int secretBytes() {
      return secretBytes;
    }

    /** Returns whether packets carry a digest and a sequence number. */
    public boolean digests() {
      return !algorithm.isEmpty();
    }

    /** Returns whether the sequence number must increase with every packet. */
    public boolean meticulous() {
      return this == METICULOUS_MD5 || this == METICULOUS_SHA1;
    }
  }

  /**
   * An authentication key.
   *
   * @param id the key ID, 0 to 255
   * @param secret 1 to 16 bytes in UTF-8, or up to 20 with SHA1
   */
  public record Key(int id, String secret) {
    byte[] bytes() {
      return LosslessUtf8.bytes(secret);
    }

    @Override
    public String toString() {
      return "Key[" + id + ", ********]";
    }
  }

  /**
   * Validates the keys.
   *
   * @throws IllegalArgumentException if a key is missing, or does not fit the authentication type
   */
  public BfdAuthentication {
    keys = List.copyOf(keys);
    if (keys.isEmpty() != (kind == Kind.NONE)) {
      throw new IllegalArgumentException(
          "authentication " + kind + " with " + keys.size() + " keys");
    }
    for (Key key : keys) {
      int length = key.bytes().length;
      if (key.id() < 0 || key.id() > 255) {
        throw new IllegalArgumentException("key ID " + key.id() + " is not within 0..255");
      }
      if (length == 0 || length > kind.secretBytes()) {
        throw new IllegalArgumentException(
            "the secret of key %d has %d bytes, not 1..%d"
                .formatted(key.id(), length, kind.secretBytes()));
      }
    }
  }

  /** Returns the settings that turn authentication off. */
  public static BfdAuthentication none() {
    return NONE;
  }

  /** Returns settings with a single key. */
  public static BfdAuthentication of(Kind kind, int keyId, String secret) {
    return new BfdAuthentication(kind, List.of(new Key(keyId, secret)));
  }
}
