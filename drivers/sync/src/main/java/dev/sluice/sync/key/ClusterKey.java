package dev.sluice.sync.key;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.HexFormat;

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

  @Override
  public String toString() {
    return "key " + id;
  }
}
