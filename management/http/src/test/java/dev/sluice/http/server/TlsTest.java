package dev.sluice.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.Answer;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.token.Token;
import dev.sluice.api.token.TokenStore;
import dev.sluice.http.CertificateSource;
import dev.sluice.http.HttpListenerConfig;
import dev.sluice.http.Site;
import dev.sluice.http.handler.ApiRequestHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS as a client sees it, with keys of both kinds that certbot makes. */
class TlsTest {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final char[] PASSWORD = "sluice".toCharArray();

  @TempDir Path folder;
  private TokenStore tokens;
  private ApiRequestHandler desk;

  @BeforeEach
  void place() {
    tokens = new TokenStore(RuntimeDir.of(folder.toString(), Map.of()));
    desk =
        new ApiRequestHandler(
            (_, _) -> Answer.ofText(out -> out.write("a 1\n".getBytes(StandardCharsets.UTF_8))),
            tokens);
  }

  /** Files that a test replaces. */
  private static final class ReplacedFiles implements CertificateSource {
    private volatile Optional<Identity> now = Optional.empty();

    @Override
    public Object version() {
      return now;
    }

    @Override
    public Identity read() throws IOException {
      return now.orElseThrow(() -> new IOException("there is no certificate"));
    }

    @Override
    public Optional<String> validity(X509Certificate certificate) {
      return Optional.empty();
    }
  }

  private CertificateSource.Identity identity(String name, String algorithm) throws Exception {
    Path file = folder.resolve(name + ".p12");
    Process keytool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-J-XX:TieredStopAtLevel=1",
                "-genkeypair",
                "-keysize",
                algorithm.equals("RSA") ? "2048" : "256", // the defaults of certbot
                "-alias",
                name,
                "-keyalg",
                algorithm,
                "-dname",
                "CN=" + name,
                "-ext",
                "san=dns:" + name + ".example.com",
                "-storetype",
                "PKCS12",
                "-storepass",
                new String(PASSWORD),
                "-keystore",
                file.toString())
            .inheritIO()
            .start();
    assertThat(keytool.waitFor()).isZero();
    var store = KeyStore.getInstance("PKCS12");
    try (var in = Files.newInputStream(file)) {
      store.load(in, PASSWORD);
    }
    return new CertificateSource.Identity(
        List.of((X509Certificate) store.getCertificate(name)),
        (PrivateKey) store.getKey(name, PASSWORD));
  }

  private RunningHttpListener open(ReloadingTlsContext tls) throws IOException {
    int port = Site.reservePort();
    return RunningHttpListener.open(
        new HttpListenerConfig(LOOPBACK, port, List.of(), null, false), tls, desk::handle);
  }

  /** An answer over a connection whose server must show this certificate. */
  private static String ask(
      RunningHttpListener at,
      CertificateSource.Identity expected,
      String protocol,
      String... headers)
      throws Exception {
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("it", expected.chain().getFirst());
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    var context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    try (var socket =
        (SSLSocket) context.getSocketFactory().createSocket(LOOPBACK, at.listener().port())) {
      socket.setEnabledProtocols(new String[] {protocol});
      String request =
          "GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n"
              + String.join("", headers)
              + "\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"EC", "RSA"})
  void bothKindsOfKeysAndBothProtocols(String algorithm) throws Exception {
    var files = new ReplacedFiles();
    var identity = identity("a", algorithm);
    files.now = Optional.of(identity);
    try (var at = open(new ReloadingTlsContext(files))) {
      String token = tokens.create("prometheus", Token.Role.READ_ONLY, Instant.now());
      for (String protocol : List.of("TLSv1.2", "TLSv1.3")) {
        assertThat(ask(at, identity, protocol))
            .startsWith("HTTP/1.1 401 ")
            .contains("Www-authenticate: Bearer ");
        assertThat(ask(at, identity, protocol, "Authorization: Bearer " + token + "\r\n"))
            .startsWith("HTTP/1.1 200 ")
            .endsWith("a 1\n");
      }
      assertThat(at.names()).containsExactly("a.example.com");
    }
  }

  @Test
  void aNewCertificateIsShownAndABrokenOneIsNot() throws Exception {
    var files = new ReplacedFiles();
    var first = identity("a", "EC");
    var second = identity("b", "RSA");
    files.now = Optional.of(first);
    var tls = new ReloadingTlsContext(files);
    try (var at = open(tls)) {
      assertThat(ask(at, first, "TLSv1.3")).startsWith("HTTP/1.1 401 ");
      files.now = Optional.empty();
      tls.refresh();
      tls.refresh();
      assertThat(tls.fault())
          .isEqualTo("there is no certificate; the previous certificate stays in use");
      assertThat(ask(at, first, "TLSv1.3")).startsWith("HTTP/1.1 401 ");
      files.now = Optional.of(second);
      tls.refresh();
      tls.refresh();
      assertThat(tls.fault()).isEmpty();
      assertThat(ask(at, second, "TLSv1.3")).startsWith("HTTP/1.1 401 ");
      assertThat(ask(at, second, "TLSv1.2")).startsWith("HTTP/1.1 401 ");
    }
  }
}
