package dev.sluice.daemon.reload;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.pem.Identity;
import dev.sluice.config.pem.KeyFile;
import dev.sluice.config.pem.PemException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The files with certificates and keys that a configuration names, as they were when it came into
 * force. Their users read them again at each reload.
 *
 * @param digests digests of the contents, by path
 * @param certificate the one that {@code SSL} names; null: none
 */
public record KeyFiles(Map<String, String> digests, @Nullable X509Certificate certificate) {
  public static final KeyFiles NONE = new KeyFiles(Map.of(), null);

  /** Reads the files of a configuration; unreadable ones are left out. */
  public static KeyFiles of(Configuration configuration) {
    Map<String, String> digests = new LinkedHashMap<>();
    ClientCertificate ssl = configuration.lvs().clientCertificate();
    if (ssl != null) {
      add(digests, ssl.certificate());
      add(digests, ssl.key());
      add(digests, ssl.authority());
    }
    ConnectionSync sync = configuration.connectionSync();
    if (sync != null) {
      add(digests, sync.key().toString());
    }
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      HmacAuthentication hmac = instance.adverts().hmac();
      if (hmac != null) {
        hmac.keys().stream()
            .filter(key -> key.material().startsWith("file:"))
            .forEach(key -> add(digests, key.material().substring("file:".length())));
      }
    }
    return digests.isEmpty() ? NONE : new KeyFiles(digests, shown(ssl));
  }

  private static void add(Map<String, String> digests, @Nullable String file) {
    if (file == null) {
      return;
    }
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(KeyFile.read(file));
      digests.put(file, HexFormat.of().formatHex(digest));
    } catch (PemException e) {
      // The file's user reports what is wrong with it.
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private static @Nullable X509Certificate shown(@Nullable ClientCertificate ssl) {
    String file = ssl == null ? null : ssl.certificate();
    try {
      return file == null ? null : Identity.certificates(file).getFirst();
    } catch (PemException e) {
      return null;
    }
  }

  /** Changed files, each as a part of a sentence like those of {@code ConfigurationChanges}. */
  List<String> changesSince(KeyFiles before) {
    return digests.entrySet().stream()
        .filter(file -> {
          String old = before.digests.get(file.getKey());
          return old != null && !Objects.equals(old, file.getValue());
        })
        .map(file -> file.getKey() + " has new contents")
        .toList();
  }

  /** A warning if the certificate has expired or will soon; empty: none. */
  public Optional<Problem> validity(Configuration running, Instant now) {
    ClientCertificate ssl = running.lvs().clientCertificate();
    String file = ssl == null ? null : ssl.certificate();
    return file == null || certificate == null
        ? Optional.empty()
        : Identity.validity(file, certificate, now)
            .map(fact ->
                ProblemCode.CERTIFICATE_EXPIRING.of(
                    Subject.of(Subject.Kind.FILE, file),
                    fact + "; without a valid one, servers that ask for one count as down"));
  }
}
