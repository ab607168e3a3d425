package dev.sluice.check.tls;

import java.security.Security;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

/**
 * Lets health checks use the old TLS protocols, ciphers and signatures that keepalived's OpenSSL
 * accepts. A server that offers only RSA key exchange or TLS 1.0 still serves its clients, so it
 * must not fail its check.
 *
 * <p>The JDK has one list of disabled algorithms for the whole process, and reads it when its first
 * TLS class is loaded. {@link #allow} therefore shortens that list, and sets strong defaults for
 * all clients. Only checks enable the old algorithms, with {@link #offerAll}. A TLS server in this
 * process must restrict its own algorithms through {@link SSLParameters}.
 */
public final class LegacyTlsAlgorithms {
  private static final String STRONG_PROTOCOLS = "TLSv1.3,TLSv1.2";
  private static final String STRONG_SUITES =
      "TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384,TLS_CHACHA20_POLY1305_SHA256,"
          + "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,"
          + "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,"
          + "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,"
          + "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256";
  private static final String STRONG_SIGNATURES =
      "ecdsa_secp256r1_sha256,ecdsa_secp384r1_sha384,ecdsa_secp521r1_sha512,ed25519,ed448,"
          + "rsa_pss_rsae_sha256,rsa_pss_rsae_sha384,rsa_pss_rsae_sha512,"
          + "rsa_pss_pss_sha256,rsa_pss_pss_sha384,rsa_pss_pss_sha512,"
          + "rsa_pkcs1_sha256,rsa_pkcs1_sha384,rsa_pkcs1_sha512";
  private static final String[] CHECK_PROTOCOLS =
      (STRONG_PROTOCOLS + ",TLSv1.1,TLSv1").split(",", -1);
  private static final String[] CHECK_SIGNATURES =
      (STRONG_SIGNATURES
              + ",dsa_sha256,ecdsa_sha224,rsa_sha224,dsa_sha224,ecdsa_sha1,rsa_pkcs1_sha1,dsa_sha1")
          .split(",", -1);

  private LegacyTlsAlgorithms() {}

  /**
   * Sets the TLS properties of the process. It must be called before anything in the process uses
   * TLS.
   */
  public static void allow() {
    Security.setProperty("jdk.tls.disabledAlgorithms", "SSLv3, anon, NULL, RC4, DES, DES40_CBC");
    System.setProperty("jdk.tls.client.protocols", STRONG_PROTOCOLS);
    System.setProperty("jdk.tls.client.cipherSuites", STRONG_SUITES);
    System.setProperty("jdk.tls.client.SignatureSchemes", STRONG_SIGNATURES);
    // Match OpenSSL, which accepts a certificate chain or a list of CA names of up to 100 KiB,
    // however many entries it has.
    System.setProperty("jdk.tls.maxHandshakeMessageSize", "102400");
    System.setProperty("jdk.tls.client.maxInboundCertificateChainLength", "500");
    // OpenSSL's clients do not send this extension, and its servers abort if their certificate does
    // not match it.
    System.setProperty("jdk.tls.client.disableExtensions", "signature_algorithms_cert");
  }

  /** Enables the old algorithms on a health check's TLS client, in addition to the strong ones. */
  public static void offerAll(SSLEngine client) {
    SSLParameters parameters = client.getSSLParameters();
    parameters.setProtocols(CHECK_PROTOCOLS);
    parameters.setCipherSuites(client.getSupportedCipherSuites());
    parameters.setSignatureSchemes(CHECK_SIGNATURES);
    client.setSSLParameters(parameters);
  }
}
