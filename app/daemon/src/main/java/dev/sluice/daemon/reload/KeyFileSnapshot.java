package dev.sluice.daemon.reload;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.pem.KeyFileReader;
import dev.sluice.config.pem.PemException;
import dev.sluice.config.pem.TlsIdentity;
import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.driver.HmacKeyStore;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the certificate and key files that a configuration names, taken when the
 * configuration is applied. These files are read again at each reload, so comparing two snapshots
 * lets a reload report a rotated key as a change. The snapshot also serves to warn about an
 * expiring certificate.
 *
 * @param digests the SHA-256 digest of each file, by path
 * @param certificate the client certificate that the {@code SSL} block names, or null if there is
 *     none
 * @param vrrpKeys the keys of {@code auth_hmac}, which VRRP uses until the next reload
 * @param timedOut whether the files could not be read in time, so that the snapshot has none of
 *     them
 */
public record KeyFileSnapshot(
    Map<String, String> digests,
    @Nullable X509Certificate certificate,
    HmacKeyStore vrrpKeys,
    boolean timedOut) {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  public static final KeyFileSnapshot NONE =
      new KeyFileSnapshot(Map.of(), null, HmacKeyStore.none(), false);

  private static final KeyFileSnapshot TIMED_OUT =
      new KeyFileSnapshot(Map.of(), null, HmacKeyStore.none(), true);

  /** Takes a snapshot of a configuration's files. Unreadable files are omitted. */
  public static KeyFileSnapshot of(Configuration configuration) {
    return within(TIMEOUT, () -> read(configuration));
  }

  /** Reads on a thread of its own, because a read from a hung file system cannot be interrupted. */
  static KeyFileSnapshot within(Duration timeout, Supplier<KeyFileSnapshot> read) {
    var reading = new FutureTask<>(read::get);
    Thread.ofPlatform().name("sluice-keys").daemon().start(reading);
    try {
      return reading.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw new IllegalStateException("the key files could not be read", e.getCause());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return TIMED_OUT;
    } catch (TimeoutException _) {
      return TIMED_OUT;
    }
  }

  private static KeyFileSnapshot read(Configuration configuration) {
    Map<String, String> digests = new LinkedHashMap<>();
    ClientCertificate ssl = configuration.lvs().clientCertificate();
    credentialFiles(configuration).forEach(file -> addDigest(digests, file));
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      HmacAuthentication hmac = instance.adverts().hmac();
      if (hmac != null) {
        hmac.keys().stream()
            .filter(key -> key.material().startsWith("file:"))
            .forEach(key -> addDigest(digests, key.material().substring("file:".length())));
      }
    }
    return new KeyFileSnapshot(
        digests, readCertificate(ssl), HmacKeyStore.read(configuration.vrrpInstances()), false);
  }

  /**
   * Returns why the daemon cannot run with these files, or null if it can. A VRRP instance that
   * lacks one of its keys goes to FAULT, and would do so on every director that gets the same
   * configuration.
   */
  @Nullable Diagnosis refusal(boolean runsVrrp) {
    if (timedOut) {
      return new Diagnosis(
          "the key and certificate files could not be read within " + TIMEOUT.toSeconds() + " s",
          "check the file system on which they are stored");
    }
    String error = runsVrrp ? vrrpKeys.firstError() : null;
    return error == null
        ? null
        : new Diagnosis(
            error, "correct the key's file or its path, or remove the key from auth_hmac");
  }

  /**
   * Returns the three files of the {@code SSL} block and the sync key, each at a fixed position.
   */
  private static List<@Nullable String> credentialFiles(Configuration configuration) {
    ClientCertificate ssl = configuration.lvs().clientCertificate();
    ConnectionSync sync = configuration.connectionSync();
    return Arrays.asList(
        ssl == null ? null : ssl.certificate(),
        ssl == null ? null : ssl.key(),
        ssl == null ? null : ssl.authority(),
        sync == null ? null : sync.key().toString());
  }

  /**
   * Returns a refusal if a configuration replaces a working key or certificate by a path that
   * cannot be read, which is most likely a typing error. Returns null otherwise.
   */
  @Nullable Diagnosis refusalOfNewPath(
      Configuration running, KeyFileSnapshot runningFiles, Configuration next) {
    List<@Nullable String> before = credentialFiles(running);
    List<@Nullable String> after = credentialFiles(next);
    for (int i = 0; i < after.size(); i++) {
      String old = before.get(i);
      String path = after.get(i);
      if (old != null
          && path != null
          && !path.equals(old)
          && runningFiles.digests.containsKey(old)
          && !digests.containsKey(path)) {
        return new Diagnosis(
            path + " cannot be read, and would replace " + old,
            "correct the path or create the file, or add --force");
      }
    }
    return null;
  }

  private static void addDigest(Map<String, String> digests, @Nullable String file) {
    if (file == null) {
      return;
    }
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(KeyFileReader.read(file));
      digests.put(file, HexFormat.of().formatHex(digest));
    } catch (PemException e) {
      // The subsystem that uses the file reports the error.
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private static @Nullable X509Certificate readCertificate(@Nullable ClientCertificate ssl) {
    String file = ssl == null ? null : ssl.certificate();
    try {
      return file == null ? null : TlsIdentity.certificates(file).getFirst();
    } catch (PemException e) {
      return null;
    }
  }

  /**
   * Returns a phrase for each file whose contents have changed, in the style of {@code
   * ConfigurationChanges}.
   */
  List<String> changesSince(KeyFileSnapshot before) {
    return editedSince(before).stream().map(file -> file + " has new contents").toList();
  }

  List<String> editedSince(KeyFileSnapshot before) {
    return digests.keySet().stream()
        .filter(before.digests::containsKey)
        .filter(file -> !Objects.equals(before.digests.get(file), digests.get(file)))
        .toList();
  }
}
