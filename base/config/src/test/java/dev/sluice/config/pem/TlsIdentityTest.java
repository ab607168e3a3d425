package dev.sluice.config.pem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.config.Diagnostic.Severity;
import dev.sluice.config.model.check.ClientCertificate;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Certificates and keys in the forms in which openssl writes them. */
class TlsIdentityTest {
  @TempDir static Path dir;

  /** One key in many forms, with its certificate, and a key that is another one's. */
  @BeforeAll
  static void files() throws Exception {
    Assumptions.assumeTrue(
        Files.isExecutable(Path.of("/usr/bin/openssl")), "needs openssl: apt-get install openssl");
    String make =
        """
        set -e
        openssl req -x509 -newkey rsa:2048 -nodes -keyout k -out c -days 90 -subj /CN=director
        openssl ecparam -name prime256v1 -genkey -out ec
        openssl req -x509 -new -key ec -out ec.crt -days 90 -subj /CN=director
        openssl genpkey -algorithm ed25519 -out ed
        openssl req -x509 -new -key ed -out ed.crt -days 90 -subj /CN=director
        openssl rsa -in k -traditional -out plain-pkcs1
        for cipher in aes128 aes192 aes256 des3; do
          openssl rsa -in k -traditional -$cipher -passout pass:geheim -out old-$cipher
          openssl pkcs8 -topk8 -in k -v2 $cipher -passout pass:geheim -out new-$cipher
        done
        openssl pkcs8 -topk8 -in k -v2 aes256 -v2prf hmacWithSHA1 -passout pass:geheim -out new-sha1
        openssl pkcs8 -topk8 -in k -v1 PBE-SHA1-3DES -passout pass:geheim -out new-v1
        openssl pkcs8 -topk8 -in k -scrypt -passout pass:geheim -out scrypt
        openssl ec -in ec -aes256 -passout pass:geheim -out old-ec
        openssl x509 -in c -text > described
        """;
    Process shell =
        new ProcessBuilder("sh", "-c", make)
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .redirectOutput(dir.resolve("log").toFile())
            .start();
    assertThat(shell.waitFor()).as(Files.readString(dir.resolve("log"))).isZero();
  }

  private static TlsIdentity read(
      String certificate, @Nullable String key, @Nullable String password) throws PemException {
    return TlsIdentity.read(
        new ClientCertificate(
            password,
            null,
            "" + dir.resolve(certificate),
            key == null ? null : "" + dir.resolve(key)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "k",
        "plain-pkcs1",
        "old-aes128",
        "old-aes192",
        "old-aes256",
        "old-des3",
        "new-aes128",
        "new-aes192",
        "new-aes256",
        "new-des3",
        "new-sha1",
        "new-v1"
      })
  void everyFormOfAKeyIsRead(String key) throws Exception {
    assertThat(read("c", key, "geheim").key().getAlgorithm()).isEqualTo("RSA");
  }

  @Test
  void keysOfEllipticCurvesAreRead() throws Exception {
    assertThat(read("ec.crt", "ec", null).key().getAlgorithm()).isEqualTo("EC");
    assertThat(read("ec.crt", "old-ec", "geheim").key().getAlgorithm()).isEqualTo("EC");
    assertThat(read("ed.crt", "ed", null).key().getAlgorithm()).isEqualTo("EdDSA");
  }

  @Test
  void oneFileMayHoldAllWithTextAround() throws Exception {
    Path all = dir.resolve("all");
    try (var out = Files.newOutputStream(all)) {
      out.write("Schlüssel der Büros\r\n".getBytes(StandardCharsets.ISO_8859_1));
      out.write(
          Files.readString(dir.resolve("old-aes256"))
              .replace("\n", "\r\n")
              .getBytes(StandardCharsets.US_ASCII));
      out.write(Files.readAllBytes(dir.resolve("described")));
      out.write(Files.readAllBytes(dir.resolve("ec.crt")));
    }
    assertThat(read("all", null, "geheim").chain()).hasSize(2);
  }

  @Test
  void whatIsWrongIsSaidWithTheFile() throws IOException {
    Files.writeString(dir.resolve("half"), Files.readString(dir.resolve("c")).substring(0, 400));
    fails("none", "k", null, "there is no file " + dir.resolve("none"));
    fails("half", "k", null, "there is no certificate in " + dir.resolve("half"));
    fails("k", null, null, "there is no certificate in");
    fails("c", null, null, "there is no private key in");
    fails("c", "old-aes256", null, "needs a password");
    fails("c", "old-aes256", "falsch", "the password does not decrypt the key in");
    fails("c", "new-aes256", "falsch", "the password does not decrypt the key in");
    fails("c", "scrypt", "geheim", "openssl pkcs8 -topk8");
    fails("c", "ec", null, "is not that of the first certificate in");
    fails("ec.crt", "ed", null, "is not that of the first certificate in");
    fails(".", "k", null, "is not a file");
  }

  private static void fails(
      String certificate, @Nullable String key, @Nullable String password, String why) {
    assertThatThrownBy(() -> read(certificate, key, password))
        .isInstanceOf(PemException.class)
        .hasMessageContaining(why);
  }

  @Test
  void aCertificateThatEndsIsNamedAWeekBefore() throws Exception {
    X509Certificate of = read("c", "k", null).chain().getFirst();
    Instant end = of.getNotAfter().toInstant();
    assertThat(TlsIdentity.validityWarning("x", of, end.minus(Duration.ofDays(8)))).isEmpty();
    assertThat(TlsIdentity.validityWarning("x", of, end.minus(Duration.ofDays(6))))
        .contains("the certificate in x expires at " + end);
    assertThat(TlsIdentity.validityWarning("x", of, end))
        .contains("the certificate in x expired at " + end);
    var ssl = new ClientCertificate(null, null, "" + dir.resolve("c"), "" + dir.resolve("k"));
    assertThat(SslFileProblem.of(ssl, Instant.now())).isEmpty();
    assertThat(SslFileProblem.of(ssl, end))
        .singleElement()
        .extracting(SslFileProblem::severity)
        .isEqualTo(Severity.WARNING);
  }
}
