package dev.sluice.daemon.http;

import dev.sluice.config.pem.PemException;
import dev.sluice.http.CertificateSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the HTTP API's TLS certificate and private key from PEM files, such as those that
 * certbot writes. {@link #version} changes when a file changes, so that a renewed certificate is
 * used without a reload.
 *
 * @param certificate the path of the certificate file
 * @param key the path of the key file, or null if the certificate file also contains the key
 */
record CertificateFiles(String certificate, @Nullable String key) implements CertificateSource {
  @Override
  public Object version() {
    return List.of(version(certificate), key == null ? "" : version(key));
  }

  /**
   * Identifies the current version of a file. Symbolic links are followed, because certbot renews a
   * certificate by pointing its links at new files.
   */
  private static String version(String file) {
    try {
      var attributes = Files.readAttributes(Path.of(file), BasicFileAttributes.class);
      return Arrays.asList(attributes.fileKey(), attributes.size(), attributes.lastModifiedTime())
          .toString();
    } catch (IOException e) {
      return "";
    }
  }

  @Override
  public Identity read() throws IOException {
    try {
      var identity = dev.sluice.config.pem.TlsIdentity.read(certificate, key);
      return new Identity(identity.chain(), identity.key());
    } catch (PemException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public Optional<String> validity(X509Certificate parsed) {
    return dev.sluice.config.pem.TlsIdentity.validityWarning(certificate, parsed, Instant.now())
        .map(fact -> fact + ": renew it; the new one is used as soon as it is there");
  }
}
