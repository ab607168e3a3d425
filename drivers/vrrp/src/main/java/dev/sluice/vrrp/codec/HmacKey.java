package dev.sluice.vrrp.codec;

import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.pem.KeyFileReader;
import dev.sluice.config.pem.PemException;
import dev.sluice.linux.LosslessUtf8;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * A secret key for {@code auth_hmac}, keepalived's extension that signs adverts. A key has 32 to 64
 * bytes, and an ID from 1 to 255 by which an advert names it. Keys are immutable, and {@link
 * #toString} hides the secret.
 */
public final class HmacKey {
  /** The minimum length of a key. */
  public static final int MIN_BYTES = 32;

  /** The maximum length of a key. */
  public static final int MAX_BYTES = 64;

  private final int id;
  private final byte[] octets;

  /**
   * Creates a key from a copy of the given bytes.
   *
   * @throws IllegalArgumentException if there are fewer than 32 or more than 64 bytes
   */
  public HmacKey(int id, byte[] octets) {
    this.id = id;
    this.octets = octets.clone();
    if (octets.length < MIN_BYTES || octets.length > MAX_BYTES) {
      throw new IllegalArgumentException(
          "auth_hmac key " + id + " has " + octets.length + " bytes; it needs 32 to 64");
    }
  }

  /** Returns the ID, 1 to 255, that is sent in the advert's trailer. */
  public int id() {
    return id;
  }

  /** Returns a copy of the secret. */
  public byte[] octets() {
    return octets.clone();
  }

  /**
   * Creates a key from its form in the configuration: {@code hex:…}, {@code file:PATH} for the
   * file's bytes without trailing line breaks, or the literal text. This method may read a file, so
   * the VRRP thread must not call it.
   *
   * @throws IllegalArgumentException if the key is invalid or unreadable, with a message for the
   *     operator
   */
  public static HmacKey of(int id, String material) {
    if (material.startsWith("hex:")) {
      try {
        return new HmacKey(id, HexFormat.of().parseHex(material.substring(4)));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("auth_hmac key " + id + ": " + e.getMessage(), e);
      }
    }
    if (material.startsWith("file:")) {
      try {
        return new HmacKey(
            id, HmacAuthentication.keyInFile(KeyFileReader.read(material.substring(5))));
      } catch (PemException e) {
        throw new IllegalArgumentException(
            "auth_hmac key " + id + ": cannot read the key: " + e.getMessage(), e);
      }
    }
    return new HmacKey(id, LosslessUtf8.bytes(material));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof HmacKey key && key.id == id && Arrays.equals(key.octets, octets);
  }

  @Override
  public int hashCode() {
    return id;
  }

  @Override
  public String toString() {
    return "HmacKey[" + id + ", ********]";
  }
}
