package dev.sluice.config.pem;

import dev.sluice.config.model.check.ClientCertificate;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A TLS certificate chain with its private key, for a client or a server. The factory methods read
 * PEM data and verify that the key belongs to the certificate.
 *
 * @param chain the leaf certificate, followed by the intermediate certificates
 * @param key the private key of the leaf certificate
 */
public record TlsIdentity(List<X509Certificate> chain, PrivateKey key) {
  private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(7);

  public TlsIdentity {
    chain = List.copyOf(chain);
  }

  /**
   * Reads the certificate and the key that an {@code SSL} block names. One file may contain both.
   *
   * @param of the block, which must name a certificate
   * @throws PemException if a file cannot be read or parsed, or the key does not match the
   *     certificate
   */
  public static TlsIdentity read(ClientCertificate of) throws PemException {
    String file = String.valueOf(of.certificate());
    String keyFile = of.key() == null ? file : of.key();
    return verifyAndPair(
        file,
        certificates(file),
        keyFile,
        PrivateKeyParser.read(keyFile, PemBlock.parseAll(readText(keyFile)), of.password()));
  }

  /**
   * Parses a certificate and its key from PEM texts.
   *
   * @param source the origin of the texts, for error messages
   */
  public static TlsIdentity parse(String source, String certificate, String key)
      throws PemException {
    return verifyAndPair(
        source,
        certificates(source, certificate),
        source,
        PrivateKeyParser.read(source, PemBlock.parseAll(key), null));
  }

  private static TlsIdentity verifyAndPair(
      String file, List<X509Certificate> chain, String keyFile, PrivateKey key)
      throws PemException {
    if (!matchesCertificate(key, chain.getFirst())) {
      throw new PemException(
          keyFile, "the key in " + keyFile + " is not that of the first certificate in " + file);
    }
    return new TlsIdentity(chain, key);
  }

  /**
   * Reads a server's certificate and key.
   *
   * @param key the key file, or null if the certificate file also contains the key
   * @throws PemException if a file cannot be read or parsed, or the key does not match the
   *     certificate
   */
  public static TlsIdentity read(String certificate, @Nullable String key) throws PemException {
    return read(new ClientCertificate(null, null, certificate, key));
  }

  /**
   * Returns why these files do not yield a certificate and key. The result is empty if they do, or
   * if this user merely lacks permission to read them.
   */
  public static Optional<String> fault(String certificate, @Nullable String key) {
    try {
      TlsIdentity _ = read(certificate, key);
      return Optional.empty();
    } catch (PemException e) {
      return e.forbidden() ? Optional.empty() : Optional.ofNullable(e.getMessage());
    }
  }

  /**
   * Reads the certificates in a file, and ignores its other contents.
   *
   * @throws PemException if the file contains no certificate
   */
  public static List<X509Certificate> certificates(String file) throws PemException {
    return certificates(file, readText(file));
  }

  /** Parses the certificates in a file's text. A text without any PEM block is parsed as DER. */
  public static List<X509Certificate> certificates(String file, String text) throws PemException {
    List<X509Certificate> found = new ArrayList<>();
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      for (PemBlock block : PemBlock.parseAll(text)) {
        // This also accepts the old label "X509 CERTIFICATE" and OpenSSL's "TRUSTED CERTIFICATE",
        // which has extra data after the certificate.
        if (block.label().endsWith("CERTIFICATE")) {
          found.add(parseCertificate(factory, block.der()));
        }
      }
      if (found.isEmpty() && !text.contains("-----BEGIN")) {
        found.add(parseCertificate(factory, text.getBytes(StandardCharsets.ISO_8859_1)));
      }
    } catch (CertificateException e) {
      throw new PemException(file, "the certificate in " + file + " cannot be understood");
    }
    if (found.isEmpty()) {
      throw new PemException(file, "there is no certificate in " + file);
    }
    return found;
  }

  /** Returns a warning if the certificate is not yet valid, has expired or expires soon. */
  public static Optional<String> validityWarning(String file, X509Certificate of, Instant now) {
    Instant from = of.getNotBefore().toInstant();
    Instant end = of.getNotAfter().toInstant();
    Duration thirdOfLifetime = Duration.between(from, end).dividedBy(3);
    String subject = "the certificate in " + file;
    if (now.isBefore(from)) {
      return Optional.of(subject + " is not valid before " + from);
    }
    if (!now.isBefore(end)) {
      return Optional.of(subject + " expired at " + end);
    }
    // A short-lived certificate gets the warning only in the last third of its lifetime: one that
    // is valid for six days is renewed in its last two.
    Instant soon =
        end.minus(
            thirdOfLifetime.compareTo(EXPIRY_WARNING_PERIOD) < 0
                ? thirdOfLifetime
                : EXPIRY_WARNING_PERIOD);
    return now.isBefore(soon) ? Optional.empty() : Optional.of(subject + " expires at " + end);
  }

  private static X509Certificate parseCertificate(CertificateFactory factory, byte[] der)
      throws CertificateException {
    return (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(der));
  }

  /**
   * Reads a file with one character per byte, because the text around the PEM blocks may be in any
   * encoding.
   */
  private static String readText(String file) throws PemException {
    return new String(KeyFileReader.read(file), StandardCharsets.ISO_8859_1);
  }

  private static boolean matchesCertificate(PrivateKey key, X509Certificate certificate) {
    if (key instanceof RSAKey privateKey
        && certificate.getPublicKey() instanceof RSAKey publicKey) {
      return privateKey.getModulus().equals(publicKey.getModulus());
    }
    try {
      Signature proof =
          Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "EdDSA");
      proof.initSign(key);
      byte[] signed = proof.sign();
      proof.initVerify(certificate.getPublicKey());
      return proof.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
