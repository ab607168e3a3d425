package dev.sluice.vrrp.codec;

import dev.sluice.linux.LosslessUtf8;

/**
 * The authentication method and data of a version 2 advert (RFC 2338 5.3.6, 5.3.10): none, a
 * clear-text password, or an IPsec Authentication Header.
 */
public sealed interface AdvertAuthentication {

  /**
   * Returns the value of the Auth Type field: 0 for none, 1 for a simple text password, 2 for IP
   * AH.
   */
  int type();

  /** No authentication. All version 3 adverts use this value. */
  record None() implements AdvertAuthentication {
    @Override
    public int type() {
      return 0;
    }
  }

  /**
   * A clear-text password.
   *
   * @param octets the eight bytes as they are sent, padded with zeros, with the first byte as the
   *     most significant
   */
  record SimplePassword(long octets) implements AdvertAuthentication {

    /**
     * Creates a password from the first eight bytes of the text. Like keepalived, it ignores the
     * rest.
     */
    public static SimplePassword of(String text) {
      byte[] bytes = LosslessUtf8.bytes(text);
      long octets = 0;
      for (int i = 0; i < 8; i++) {
        octets = (octets << 8) | (i < bytes.length ? bytes[i] & 0xff : 0);
      }
      return new SimplePassword(octets);
    }

    @Override
    public int type() {
      return 1;
    }

    @Override
    public String toString() {
      return "SimplePassword[********]";
    }
  }

  /**
   * Authentication by an IPsec Authentication Header (AH) in front of the message, whose own
   * authentication data is zero. An {@link IpsecAhAuthenticator} holds the key and the sequence
   * number.
   */
  record Ah() implements AdvertAuthentication {
    @Override
    public int type() {
      return 2;
    }
  }
}
