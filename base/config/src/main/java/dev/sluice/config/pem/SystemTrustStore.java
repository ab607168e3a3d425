package dev.sluice.config.pem;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Locates and loads the host's bundle of trusted certificate authorities. TLS clients use it when
 * the configuration names no other authorities.
 */
public final class SystemTrustStore {
  /** The bundle's path on Debian, Red Hat (two paths), SUSE and Alpine. */
  private static final List<String> BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem",
          "/etc/ssl/cert.pem");

  private SystemTrustStore() {}

  /**
   * Returns the path of the PEM bundle, which may not exist. Returns null if the operator has
   * configured a Java trust store instead.
   */
  public static @Nullable String file() {
    return System.getProperty("javax.net.ssl.trustStore") == null
        ? file(System.getenv(), BUNDLES)
        : null;
  }

  static String file(Map<String, String> environment, List<String> bundles) {
    String named = environment.getOrDefault("SSL_CERT_FILE", "");
    return named.isEmpty()
        ? bundles.stream()
            .filter(one -> Files.exists(Path.of(one)))
            .findFirst()
            .orElse(bundles.getFirst())
        : named;
  }

  /**
   * Loads the bundle for a {@code TrustManagerFactory}. Returns null, which selects Java's own
   * trust store, if {@link #file} is null.
   */
  public static @Nullable KeyStore store() throws PemException {
    String file = file();
    return file == null ? null : read(file);
  }

  static KeyStore read(String file) throws PemException {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      var factory = CertificateFactory.getInstance("X.509");
      for (PemBlock block :
          PemBlock.parseAll(new String(KeyFileReader.read(file), StandardCharsets.ISO_8859_1))) {
        try {
          store.setCertificateEntry(
              "ca" + store.size(),
              factory.generateCertificate(new ByteArrayInputStream(block.der())));
        } catch (CertificateException _) {
          // A certificate that only OpenSSL can parse must not disable the others.
        }
      }
      if (store.size() == 0) {
        throw new PemException(file, "there is no certificate in " + file);
      }
      return store;
    } catch (PemException | GeneralSecurityException | IOException e) {
      throw new PemException(
          file,
          "cannot read the system's certificate authorities: "
              + e.getMessage()
              + " (install ca-certificates, or set SSL_CERT_FILE)");
    }
  }
}
