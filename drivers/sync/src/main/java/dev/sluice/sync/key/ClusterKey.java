package dev.sluice.sync.key;

import dev.sluice.lvs.connection.SipHashKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * One key pair that all directors of a cluster share. It authenticates their TLS connections, and
 * the keys for other purposes are derived from it.
 *
 * @param number the key's sequence number; a newer key has a higher number
 * @param id a fingerprint of the certificate, which is not secret
 * @param certificate carries the public key; its names and dates are ignored
 */
record ClusterKey(int number, String id, PrivateKey privateKey, X509Certificate certificate) {
  static ClusterKey of(int number, PrivateKey secret, X509Certificate certificate) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded());
      return new ClusterKey(number, HexFormat.of().formatHex(digest, 0, 8), secret, certificate);
    } catch (NoSuchAlgorithmException | CertificateEncodingException e) {
      throw new IllegalStateException(
          "every Java has SHA-256, and a read certificate its bytes", e);
    }
  }

  /**
   * Derives a key for one purpose, as the HMAC-SHA-256 of the purpose's name. The result reveals
   * nothing about this key.
   */
  SipHashKey derive(String purpose) {
    ByteBuffer bytes = hmac(purpose, new byte[0]);
    return new SipHashKey(bytes.getLong(), bytes.getLong());
  }

  /**
   * Computes the HMAC-SHA-256 of a purpose's name followed by some data, keyed with the private
   * key.
   */
  ByteBuffer hmac(String purpose, byte[] data) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(privateKey.getEncoded(), "HmacSHA256"));
      mac.update(purpose.getBytes(StandardCharsets.UTF_8));
      return ByteBuffer.wrap(mac.doFinal(data));
    } catch (NoSuchAlgorithmException | InvalidKeyException e) {
      throw new IllegalStateException("every Java has HMAC-SHA-256, for keys of any length", e);
    }
  }

  @Override
  public String toString() {
    return "key " + id;
  }
}
