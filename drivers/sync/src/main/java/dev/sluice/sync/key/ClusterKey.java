package dev.sluice.sync.key;

import dev.sluice.lvs.connection.Secret;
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
 * A key of the cluster.
 *
 * @param number the newer key has the higher one
 * @param id identifies the key; not secret
 * @param certificate carries the public key; names and dates in it mean nothing
 */
record ClusterKey(int number, String id, PrivateKey secret, X509Certificate certificate) {
  static ClusterKey of(int number, PrivateKey secret, X509Certificate certificate) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded());
      return new ClusterKey(number, HexFormat.of().formatHex(digest, 0, 8), secret, certificate);
    } catch (NoSuchAlgorithmException | CertificateEncodingException e) {
      throw new IllegalStateException(
          "every Java has SHA-256, and a read certificate its bytes", e);
    }
  }

  /** A key for one purpose, which reveals nothing of this one: HMAC-SHA-256 of its name. */
  Secret derive(String purpose) {
    ByteBuffer bytes = hmac(purpose, new byte[0]);
    return new Secret(bytes.getLong(), bytes.getLong());
  }

  /** HMAC-SHA-256 of a purpose's name and some data. */
  ByteBuffer hmac(String purpose, byte[] data) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(secret.getEncoded(), "HmacSHA256"));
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
