package dev.sluice.config.pem;

import dev.sluice.config.Diagnostic.Severity;
import dev.sluice.config.model.check.ClientCertificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Something about a file of {@code SSL}.
 *
 * @param code of the complaint about it
 * @param file as written
 */
public record SslProblem(
    Severity severity,
    String code,
    String file,
    String message,
    String consequence,
    String remedy) {
  /** Code of the complaint about a file that gives no certificate or no key. */
  public static final String UNREADABLE = "ssl-file";

  private static final String DOWN = "servers that ask for one count as down";

  /** All there are at this time. */
  public static List<SslProblem> of(ClientCertificate ssl, Instant now) {
    List<SslProblem> problems = new ArrayList<>();
    String certificate = ssl.certificate();
    try {
      if (certificate != null) {
        Identity identity = Identity.read(ssl);
        Identity.validity(certificate, identity.chain().getFirst(), now)
            .ifPresent(fact ->
                problems.add(
                    new SslProblem(
                        Severity.WARNING,
                        "ssl-validity",
                        certificate,
                        fact,
                        "without a valid one, " + DOWN,
                        "renew it, then reload")));
      }
    } catch (PemException e) {
      problems.add(unreadable(e, "without it SSL_GET sends no client certificate, and " + DOWN));
    }
    String authority = ssl.authority();
    try {
      if (authority != null) {
        List<?> _ = Identity.certificates(authority);
      }
    } catch (PemException e) {
      problems.add(unreadable(e, "without it checks with 'verify' trust no server"));
    }
    return problems;
  }

  private static SslProblem unreadable(PemException e, String consequence) {
    String message = String.valueOf(e.getMessage());
    return e.forbidden()
        ? new SslProblem(Severity.INFO, UNREADABLE, e.file(), message, "", "check it as root")
        : new SslProblem(
            Severity.ERROR,
            UNREADABLE,
            e.file(),
            message,
            consequence,
            "fix the file, or its path");
  }
}
