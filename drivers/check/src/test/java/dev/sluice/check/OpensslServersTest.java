package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.linux.testing.RequiredProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** SSL_GET against {@code openssl s_server}, as old and as oddly named as servers are. */
class OpensslServersTest {
  private static final Duration PATIENT = Duration.ofSeconds(30);

  @TempDir static Path dir;
  private final Recorder recorder = new Recorder();
  private final CheckEngine engine = CheckEngine.start(recorder);

  @AfterEach
  void close() {
    engine.close();
  }

  /** Servers that modern clients would refuse, and names of private zones. */
  @ParameterizedTest
  @CsvSource({
    "-tls1_2 -cipher AES128-GCM-SHA256,false,my_app.internal,HTTP 200,true",
    "-tls1_2 -cipher AES256-SHA,false,,HTTP 200,true",
    "-tls1 -cipher ALL:@SECLEVEL=0,false,,HTTP 200,true",
    "-tls1_3,true,my_app.internal,HTTP 200,true",
    "-tls1_3,true,MY_APP.internal.:8443,HTTP 200,true",
    "-tls1_2 -cipher AES128-GCM-SHA256,true,my_app.internal,HTTP 200,true",
    "-tls1_3,true,other_app.internal,'is for my_app.internal, expected other_app.internal',false"
  })
  void whatOpensslTakesForAliveIsUp(
      String options, boolean verify, @Nullable String name, String evidence, boolean up)
      throws Exception {
    CheckResult result = asked(options, verify, name, evidence);
    assertThat(result.outcome()).extracting(CheckOutcome::passed).isEqualTo(up);
  }

  @Test
  void aWarningAboutTheServerNameDoesNotEndTheHandshake() throws Exception {
    String second =
        "-tls1_2 -servername www.example.com -cert2 %s -key2 %s"
            .formatted(dir.resolve("internal.crt"), dir.resolve("internal.key"));
    assertThat(asked(second, false, "other.example.com", "HTTP 200").outcome())
        .extracting(CheckOutcome::passed)
        .isEqualTo(true);
  }

  /** With TLS 1.3 a server may hand out tickets as often as it likes, and Java keeps them. */
  @Test
  void ticketsWithoutEndAreNoAnswer() throws Exception {
    CheckResult result =
        asked("-tls1_3 -num_tickets 100000", false, null, "is still incomplete after");
    assertThat(result.outcome()).extracting(CheckOutcome::passed).isEqualTo(false);
  }

  private CheckResult asked(String options, boolean verify, @Nullable String name, String evidence)
      throws Exception {
    RequiredProgram.find("openssl", "openssl");
    Path certificate = dir.resolve("internal.crt");
    Path key = dir.resolve("internal.key");
    if (!Files.exists(certificate)) {
      openssl(
              "req -x509 -newkey rsa:2048 -nodes -subj /CN=x -days 2 -addext"
                  + " subjectAltName=DNS:my_app.internal -keyout %s -out %s"
                      .formatted(key, certificate))
          .waitFor();
    }
    int port = Checks.reservePort();
    Process server =
        openssl(
            "s_server -quiet -www -accept 127.0.0.1:%d -cert %s -key %s %s"
                .formatted(port, certificate, key, options));
    try {
      engine.apply(
          List.of(
              new CheckTarget(
                  Checks.id(443, 0),
                  new Checker.Http(
                      Checks.to(port, PATIENT),
                      Checks.quick(),
                      new Checker.Tls(
                          name != null,
                          null,
                          new ClientCertificate(null, "" + certificate, null, null),
                          verify),
                      name,
                      Checker.HttpVersion.HTTP_1_0,
                      false,
                      List.of(Checks.url("/", null))))));
      return recorder.await(r -> r.outcome() != null && r.evidence().contains(evidence));
    } finally {
      server.destroyForcibly().waitFor();
    }
  }

  private static Process openssl(String arguments) throws IOException {
    return new ProcessBuilder(("openssl " + arguments).split(" ", -1))
        .redirectErrorStream(true)
        .redirectOutput(dir.resolve("s_server.log").toFile())
        .start();
  }
}
