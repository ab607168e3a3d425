package dev.sluice.daemon.reload;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.pem.PemException;
import dev.sluice.config.pem.PemFileVersions;
import dev.sluice.config.pem.TlsIdentity;
import dev.sluice.linux.thread.BackgroundPoll;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Warns before the client certificate of the health checks expires. Like the checks, it follows a
 * renewal without a reload, and keeps the last certificate whose key matched.
 *
 * <p>{@link #tick} and {@link #problem} run on the core thread, and the files are read on the disk
 * executor.
 */
public final class ClientCertificateMonitor {
  private final BackgroundPoll poll;
  private volatile @Nullable Sample last;

  private record Sample(
      KeyFileSnapshot since, PemFileVersions files, @Nullable X509Certificate certificate) {}

  public ClientCertificateMonitor(Executor disk) {
    this.poll = new BackgroundPoll(disk, 0);
  }

  /** Starts a poll unless one is running. Called once a second. */
  public void tick(Configuration running, KeyFileSnapshot applied) {
    ClientCertificate ssl = running.lvs().clientCertificate();
    if (ssl != null && ssl.certificate() != null) {
      poll.startIfDue(System.nanoTime(), () -> poll(ssl, applied));
    }
  }

  private void poll(ClientCertificate ssl, KeyFileSnapshot applied) {
    PemFileVersions files = PemFileVersions.of(ssl.certificate(), ssl.key());
    Sample before = last;
    if (before != null && before.since.equals(applied) && before.files.equals(files)) {
      return;
    }
    X509Certificate certificate;
    try {
      files.requireComplete();
      certificate = TlsIdentity.read(ssl).chain().getFirst();
    } catch (PemException _) {
      certificate = certificate(applied);
      // The cause may pass without a change of the files, as a lack of descriptors does.
      files = PemFileVersions.of();
    }
    last = new Sample(applied, files, certificate);
  }

  private @Nullable X509Certificate certificate(KeyFileSnapshot applied) {
    Sample sample = last;
    return sample != null && sample.since.equals(applied)
        ? sample.certificate
        : applied.certificate();
  }

  /** Returns a problem if the client certificate has expired or expires soon. */
  public Optional<Problem> problem(Configuration running, KeyFileSnapshot applied, Instant now) {
    ClientCertificate ssl = running.lvs().clientCertificate();
    String file = ssl == null ? null : ssl.certificate();
    X509Certificate certificate = certificate(applied);
    return file == null || certificate == null
        ? Optional.empty()
        : TlsIdentity.validityWarning(file, certificate, now)
            .map(message ->
                ProblemCode.CERTIFICATE_EXPIRING.of(
                    Subject.of(Subject.Kind.FILE, file),
                    message + "; without a valid one, servers that ask for one count as down"));
  }
}
