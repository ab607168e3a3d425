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
 * A certificate and its key in PEM files, as certbot writes them.
 *
 * @param key null: the first file has the key, too
 */
record CertificateFiles(String certificate, @Nullable String key) implements CertificateSource {
  @Override
  public Object version() {
    return List.of(version(certificate), key == null ? "" : version(key));
  }

  /** Links are followed: certbot leads them to new files. */
  private static String version(String file) {
    try {
      var facts = Files.readAttributes(Path.of(file), BasicFileAttributes.class);
      return Arrays.asList(facts.fileKey(), facts.size(), facts.lastModifiedTime()).toString();
    } catch (IOException e) {
      return "";
    }
  }

  @Override
  public Identity read() throws IOException {
    try {
      var identity = dev.sluice.config.pem.Identity.read(certificate, key);
      return new Identity(identity.chain(), identity.key());
    } catch (PemException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public Optional<String> validity(X509Certificate of) {
    return dev.sluice.config.pem.Identity.validity(certificate, of, Instant.now())
        .map(fact -> fact + ": renew it; the new one is used as soon as it is there");
  }
}
