package dev.sluice.bfd.codec;

import dev.sluice.linux.ByteText;
import java.util.List;

/**
 * How control packets prove their sender (RFC 5880 4.2 to 4.4, 6.7).
 *
 * @param keys the first is used for sending, every one accepted: so keys are changed without a gap
 */
public record BfdAuthentication(Kind kind, List<Key> keys) {
  private static final BfdAuthentication NONE = new BfdAuthentication(Kind.NONE, List.of());

  /** The kinds. */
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

    /** The most bytes that a secret can have; also the length of a digest. */
    public int secretBytes() {
      return secretBytes;
    }

    /** Whether packets carry a digest and a sequence number. */
    public boolean digests() {
      return !algorithm.isEmpty();
    }

    /** Whether each packet must have another sequence number than the one before. */
    public boolean meticulous() {
      return this == METICULOUS_MD5 || this == METICULOUS_SHA1;
    }
  }

  /**
   * A key.
   *
   * @param id 0 to 255
   * @param secret 1 to 16 bytes in UTF-8, with SHA1 to 20
   */
  public record Key(int id, String secret) {
    byte[] bytes() {
      return ByteText.bytes(secret);
    }

    @Override
    public String toString() {
      return "Key[" + id + ", ********]";
    }
  }

  /**
   * Checks the keys.
   *
   * @throws IllegalArgumentException no key, or one that the kind cannot carry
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

  /** No authentication. */
  public static BfdAuthentication none() {
    return NONE;
  }

  /** With a single key. */
  public static BfdAuthentication of(Kind kind, int keyId, String secret) {
    return new BfdAuthentication(kind, List.of(new Key(keyId, secret)));
  }
}
