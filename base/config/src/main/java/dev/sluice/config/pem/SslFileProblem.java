package dev.sluice.config.pem;

import dev.sluice.config.Diagnostic.Severity;
import dev.sluice.config.model.check.ClientCertificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * A problem with a file that the {@code SSL} block names, such as an unreadable key or an expiring
 * certificate. The parser reports it as a diagnostic.
 *
 * @param code the diagnostic code
 * @param file the path as written in the configuration
 */
public record SslFileProblem(
    Severity severity,
    String code,
    String file,
    String message,
    String consequence,
    String remedy) {
  /** The diagnostic code for a file that yields no certificate or no key. */
  public static final String UNREADABLE = "ssl-file";

  private static final String SERVERS_DOWN_TEXT = "servers that ask for one count as down";

  /** Reads the block's files, and returns their problems as of the given time. */
  public static List<SslFileProblem> of(ClientCertificate ssl, Instant now) {
    List<SslFileProblem> problems = new ArrayList<>();
    String certificate = ssl.certificate();
    try {
      if (certificate != null) {
        TlsIdentity identity = TlsIdentity.read(ssl);
        TlsIdentity.validityWarning(certificate, identity.chain().getFirst(), now)
            .ifPresent(fact ->
                problems.add(
                    new SslFileProblem(
                        Severity.WARNING,
                        "ssl-validity",
                        certificate,
                        fact,
                        "without a valid one, " + SERVERS_DOWN_TEXT,
                        "renew it")));
      }
    } catch (PemException e) {
      problems.add(
          unreadable(e, "without it checks send no client certificate, and " + SERVERS_DOWN_TEXT));
    }
    String authority = ssl.authority();
    try {
      if (authority != null) {
        List<?> _ = TlsIdentity.certificates(authority);
      }
    } catch (PemException e) {
      problems.add(unreadable(e, "without it checks with 'verify' trust no server"));
    }
    return problems;
  }

  private static SslFileProblem unreadable(PemException e, String consequence) {
    String message = String.valueOf(e.getMessage());
    return e.forbidden()
        ? new SslFileProblem(Severity.INFO, UNREADABLE, e.file(), message, "", "check it as root")
        : new SslFileProblem(
            Severity.ERROR,
            UNREADABLE,
            e.file(),
            message,
            consequence,
            "fix the file, or its path");
  }
}
