package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.sluice.check.tls.LegacyTlsAlgorithms;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.ClientCertificate;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** SSL_GET against the JDK's own TLS servers with a certificate that nobody signed. */
class CheckEngineTlsTest {
  private static final Duration PATIENT = Duration.ofSeconds(30);
  private static @Nullable SSLContext context;

  @TempDir static Path dir;
  private final Recorder recorder = new Recorder();
  private final CheckEngine engine = CheckEngine.start(recorder);

  /** An expired certificate for another name: the check must not care. */
  @BeforeAll
  static void certificate() throws Exception {
    LegacyTlsAlgorithms.allow(); // as in a daemon, where nothing of TLS is loaded before the checks
    Path store = dir.resolve("store.p12");
    String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    Process process =
        new ProcessBuilder(
                List.of(
                    keytool,
                    "-J-XX:TieredStopAtLevel=1",
                    "-genkeypair",
                    "-alias",
                    "a",
                    "-keyalg",
                    "EC",
                    "-dname",
                    "CN=elsewhere.test",
                    "-startdate",
                    "-10d",
                    "-validity",
                    "1",
                    "-storetype",
                    "PKCS12",
                    "-storepass",
                    "secret",
                    "-keystore",
                    store.toString()))
            .redirectErrorStream(true)
            .redirectOutput(dir.resolve("keytool.log").toFile())
            .start();
    assertThat(process.waitFor()).as(Files.readString(dir.resolve("keytool.log"))).isZero();
    KeyStore keys = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(store)) {
      keys.load(in, "secret".toCharArray());
    }
    var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(keys, "secret".toCharArray());
    SSLContext made = SSLContext.getInstance("TLS");
    made.init(factory.getKeyManagers(), null, null);
    context = made;
  }

  private static SSLContext server() {
    SSLContext made = context;
    if (made == null) {
      throw new AssertionError("no certificate");
    }
    return made;
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void run(int port, Duration timeout, @Nullable String sni, Checker.Url url) {
    engine.apply(
        List.of(
            new CheckTarget(
                Checks.id(443, 0),
                new Checker.Http(
                    Checks.to(port, timeout),
                    Checks.quick(),
                    new Checker.Tls(sni != null),
                    sni,
                    Checker.HttpVersion.HTTP_1_1,
                    false,
                    List.of(url)))));
  }

  @Test
  void anHttpsServerPassesWithAnyCertificate() throws Exception {
    byte[] body = "0123456789".repeat(20_000).getBytes(StandardCharsets.US_ASCII);
    HttpsServer https = HttpsServer.create(new InetSocketAddress(Checks.LOOPBACK, 0), 16);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      https.setExecutor(threads);
      https.setHttpsConfigurator(new HttpsConfigurator(server()));
      https.createContext(
          "/",
          exchange -> {
            // Length 0: chunked.
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(body);
            exchange.close();
          });
      https.start();
      String digest = HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(body));
      run(https.getAddress().getPort(), PATIENT, null, Checks.url("/", digest));
      CheckResult result = recorder.first();
      assertThat(result.evidence()).isEqualTo("HTTP 200, digest matches");
      assertThat(result.up()).isTrue();
      engine.apply(List.of());
    } finally {
      https.stop(0);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWeightHeaderComesThroughTls(boolean http2) throws Exception {
    // Empty SETTINGS, and HEADERS that end stream 1: ":status: 200" and a literal field.
    String answer =
        http2
            ? "\0\0\0\4\0\0\0\0\0" + "\0\0\17\1\5\0\0\0\1" + "\210\0\10x-weight\00330%"
            : "HTTP/1.1 200 OK\r\nX-Weight: 30%\r\nContent-Length: 0\r\n\r\n";
    try (var socket =
        (SSLServerSocket)
            server().getServerSocketFactory().createServerSocket(0, 50, Checks.LOOPBACK)) {
      socket.setSoTimeout((int) PATIENT.toMillis());
      var check =
          new Checker.Http(
              Checks.to(socket.getLocalPort(), PATIENT),
              Checks.quick(),
              new Checker.Tls(false),
              null,
              http2 ? Checker.HttpVersion.HTTP_2 : Checker.HttpVersion.HTTP_1_1,
              false,
              List.of(Checks.url("/", null)),
              "X-Weight");
      engine.apply(List.of(new CheckTarget(Checks.id(443, 0), check)));
      try (var connection = (SSLSocket) socket.accept()) {
        connection.setHandshakeApplicationProtocolSelector((_, _) -> http2 ? "h2" : "");
        String _ = LoopbackServer.head(connection);
        connection.getOutputStream().write(answer.getBytes(StandardCharsets.ISO_8859_1));
        CheckResult result = recorder.first();
        assertThat(result.evidence()).isEqualTo("HTTP 200, X-Weight: 30%");
        assertThat(result.report().text()).isEqualTo("30%");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void bothVersionsTheServerNameAndOneSessionUntilATryFails(String version) throws Exception {
    var names = new ConcurrentLinkedQueue<String>();
    Set<Long> handshakes = ConcurrentHashMap.newKeySet(); // by the time of those in full
    var ill = new AtomicBoolean();
    try (var socket =
        (SSLServerSocket)
            server().getServerSocketFactory().createServerSocket(0, 50, Checks.LOOPBACK)) {
      socket.setEnabledProtocols(new String[] {version});
      Thread _ =
          Thread.ofVirtual()
              .start(() -> {
                while (!socket.isClosed()) {
                  try (var connection = (SSLSocket) socket.accept()) {
                    String _ = LoopbackServer.head(connection);
                    var session = (ExtendedSSLSession) connection.getSession();
                    session
                        .getRequestedServerNames()
                        .forEach(n -> names.add(((SNIHostName) n).getAsciiName()));
                    names.add(session.getProtocol());
                    handshakes.add(session.getCreationTime());
                    String answer = "HTTP/1.1 %d OK\r\n\r\nhi".formatted(ill.get() ? 500 : 200);
                    connection.getOutputStream().write(answer.getBytes(StandardCharsets.US_ASCII));
                  } catch (java.io.IOException e) {
                    // once more
                  }
                }
              });
      run(socket.getLocalPort(), PATIENT, "www.example.com", Checks.url("/", null));
      assertThat(recorder.first().evidence()).isEqualTo("HTTP 200");
      assertThat(names).startsWith("www.example.com", version);
      tries(10, true);
      assertThat(handshakes).hasSize(1);
      ill.set(true);
      tries(1, false);
      ill.set(false);
      tries(1, true);
      assertThat(handshakes).hasSizeGreaterThan(1);
    }
  }

  private void tries(int count, boolean up) {
    recorder.forget();
    var seen = new AtomicInteger();
    CheckResult _ = recorder.await(r -> r.up() == up && seen.incrementAndGet() == count);
  }

  /** The forms of keys are tried where they are read. */
  @ParameterizedTest
  @ValueSource(strings = {"ec", "rsa", "none", "absent"})
  void aServerThatWantsACertificateGetsOurs(String form) throws Exception {
    Path file =
        client("director", form.equals("ec") ? "ec -pkeyopt ec_paramgen_curve:P-256" : "rsa");
    var shown =
        form.equals("none")
            ? null
            : new ClientCertificate(
                null, null, (form.equals("absent") ? "/nowhere" : "") + file, null);
    var peers = new ConcurrentLinkedQueue<String>();
    try (var https = demanding(peers)) {
      show(https, shown);
      boolean good = shown != null && !form.equals("absent");
      CheckResult result = recorder.await(r -> r.changed() && r.decided());
      assertThat(result.up()).as(result.evidence()).isEqualTo(good);
      if (good) {
        assertThat(peers).contains("CN=director");
      } else {
        assertThat(peers).isEmpty();
      }
    }
  }

  /** Certificates are renewed as by certbot; the file may be half written when it is read again. */
  @Test
  void aReplacedCertificateIsShownAndTheCheckGoesOn() throws Exception {
    Path file = client("first", "rsa");
    var shown = new ClientCertificate(null, null, "" + file, null);
    var peers = new ConcurrentLinkedQueue<String>();
    try (var https = demanding(peers)) {
      show(https, shown);
      CheckResult _ = recorder.await(r -> r.changed() && r.up());
      Files.move(client("second", "rsa"), file, StandardCopyOption.REPLACE_EXISTING);
      recorder.forget();
      show(https, shown);
      CheckResult _ = recorder.await(_ -> peers.contains("CN=second"));
      Files.writeString(file, "-----BEGIN CERTIFICATE-----");
      show(https, shown);
      peers.clear();
      CheckResult _ = recorder.await(_ -> peers.size() > 1);
      assertThat(peers).containsOnly("CN=second");
      assertThat(recorder.all()).noneMatch(r -> r.changed() || !r.up());
    }
  }

  @Test
  @Tag("rest")
  void aRenewedCertificateIsShownWithoutAReloadAndAHalfWrittenOneIsNot() throws Exception {
    Path file = client("old", "ec -pkeyopt ec_paramgen_curve:P-256");
    String renewed = Files.readString(client("renewed", "ec -pkeyopt ec_paramgen_curve:P-256"));
    var peers = new ConcurrentLinkedQueue<String>();
    try (var https = demanding(peers)) {
      show(https, new ClientCertificate(null, null, "" + file, null));
      CheckResult _ = recorder.await(r -> r.changed() && r.up());
      recorder.forget();
      Files.writeString(file, renewed + "-----BEGIN CERTIFICATE-----\nMIIB");
      long twoPolls = System.nanoTime() + 3_000_000_000L;
      CheckResult _ = recorder.await(r -> r.atNanos() > twoPolls);
      assertThat(peers).containsOnly("CN=old");
      Files.writeString(file, renewed);
      CheckResult _ = recorder.await(_ -> peers.contains("CN=renewed"));
      assertThat(recorder.all()).noneMatch(r -> !r.up());
    }
  }

  @Test
  @Tag("rest")
  void aCertificateWhoseReadHasFailedIsReadAgainAlthoughItIsUnchanged() throws Exception {
    String renewed = Files.readString(client("again", "ec -pkeyopt ec_paramgen_curve:P-256"));
    Path file = Files.writeString(dir.resolve("mapped.pem"), renewed);
    var peers = new ConcurrentLinkedQueue<String>();
    try (var channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
        var https = demanding(peers)) {
      // A second write to a mapped page changes the contents, but none of the file's times.
      ByteBuffer contents = channel.map(FileChannel.MapMode.READ_WRITE, 0, renewed.length());
      contents.put(0, (byte) 'x');
      show(https, new ClientCertificate(null, null, "" + file, null));
      CheckResult _ = recorder.await(r -> !r.up());
      contents.put(0, (byte) '-');
      CheckResult _ = recorder.await(_ -> peers.contains("CN=again"));
    }
  }

  /** A file with a key and its certificate. */
  private static Path client(String name, String algorithm) throws Exception {
    Assumptions.assumeTrue(
        Files.isExecutable(Path.of("/usr/bin/openssl")), "needs openssl: apt-get install openssl");
    Path file = dir.resolve(name + ".pem");
    Process openssl =
        new ProcessBuilder(
                "openssl req -x509 -nodes -subj /CN=%s -keyout %s.key -out %s.crt -newkey %s"
                    .formatted(name, name, name, algorithm)
                    .split(" "))
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .redirectOutput(dir.resolve("openssl.log").toFile())
            .start();
    assertThat(openssl.waitFor()).as(Files.readString(dir.resolve("openssl.log"))).isZero();
    return Files.writeString(
        file,
        Files.readString(dir.resolve(name + ".key"))
            + Files.readString(dir.resolve(name + ".crt")));
  }

  /** A server that requires a client certificate, and records its name. */
  private static SSLServerSocket demanding(Queue<String> peers) throws Exception {
    var https = (SSLServerSocket) demanding().getServerSocketFactory().createServerSocket();
    https.bind(new InetSocketAddress(Checks.LOOPBACK, 0));
    https.setNeedClientAuth(true);
    Thread _ =
        Thread.ofVirtual()
            .start(() -> {
              while (!https.isClosed()) {
                try (var accepted = (SSLSocket) https.accept()) {
                  peers.add(accepted.getSession().getPeerPrincipal().getName());
                  accepted
                      .getOutputStream()
                      .write("HTTP/1.0 200 OK\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                } catch (IOException e) {
                  // refused, or closed
                }
              }
            });
    return https;
  }

  private void show(SSLServerSocket https, @Nullable ClientCertificate shown) {
    engine.apply(
        List.of(
            new CheckTarget(
                Checks.id(443, 0),
                new Checker.Http(
                    Checks.to(https.getLocalPort(), PATIENT),
                    Checks.quick(),
                    new Checker.Tls(false, null, shown, false),
                    null,
                    Checker.HttpVersion.HTTP_1_0,
                    false,
                    List.of(Checks.url("/", null))))));
  }

  @ParameterizedTest
  @CsvSource({
    "true,true,good.test,true",
    "true,false,good.test,false",
    "true,true,bad.test,false",
    "false,false,bad.test,true",
    "true,true,,true"
  })
  void aCertificateIsVerifiedWhereThatIsWritten(
      boolean verify, boolean known, @Nullable String name, boolean up) throws Exception {
    Assumptions.assumeTrue(
        Files.isExecutable(Path.of("/usr/bin/openssl")), "needs openssl: apt-get install openssl");
    Path certificate = dir.resolve("good.crt");
    Path store = dir.resolve("good.p12");
    if (!Files.exists(store)) {
      Process openssl =
          new ProcessBuilder(
                  "sh",
                  "-c",
                  "cd %s && openssl req -x509 -newkey rsa:2048 -nodes -keyout good.key -out good.crt"
                          .formatted(dir)
                      + " -subj /CN=good.test -addext subjectAltName=DNS:good.test -days 2 && openssl"
                      + " pkcs12 -export -inkey good.key -in good.crt -passout pass:secret -out"
                      + " good.p12")
              .redirectErrorStream(true)
              .redirectOutput(dir.resolve("openssl.log").toFile())
              .start();
      assertThat(openssl.waitFor()).as(Files.readString(dir.resolve("openssl.log"))).isZero();
    }
    HttpsServer https = HttpsServer.create(new InetSocketAddress(Checks.LOOPBACK, 0), 16);
    https.setHttpsConfigurator(new HttpsConfigurator(serving(store)));
    https.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    https.start();
    try {
      engine.apply(
          List.of(
              new CheckTarget(
                  Checks.id(443, 0),
                  new Checker.Http(
                      Checks.to(https.getAddress().getPort(), PATIENT),
                      Checks.quick(),
                      new Checker.Tls(
                          name != null,
                          null,
                          known ? new ClientCertificate(null, "" + certificate, null, null) : null,
                          verify),
                      name,
                      Checker.HttpVersion.HTTP_1_1,
                      false,
                      List.of(Checks.url("/", null))))));
      CheckResult result = recorder.await(r -> r.changed() && r.decided());
      assertThat(result.up()).as(result.evidence()).isEqualTo(up);
    } finally {
      https.stop(0);
    }
  }

  private static SSLContext serving(Path store) throws Exception {
    KeyStore keys = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(store)) {
      keys.load(in, "secret".toCharArray());
    }
    var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(keys, "secret".toCharArray());
    SSLContext made = SSLContext.getInstance("TLS");
    made.init(factory.getKeyManagers(), null, null);
    return made;
  }

  /** A context with the server's certificate that trusts every client. */
  private static SSLContext demanding() throws Exception {
    KeyStore keys = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(dir.resolve("store.p12"))) {
      keys.load(in, "secret".toCharArray());
    }
    var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(keys, "secret".toCharArray());
    SSLContext made = SSLContext.getInstance("TLS");
    made.init(factory.getKeyManagers(), new TrustManager[] {new TrustAll()}, null);
    return made;
  }

  private static final class TrustAll extends X509ExtendedTrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }

  @Test
  void aServerWithoutTlsFailsInWords() {
    try (var server =
        new LoopbackServer(c ->
            c.getOutputStream()
                .write("HTTP/1.1 400 x\r\n\r\n".getBytes(StandardCharsets.US_ASCII)))) {
      run(server.port(), PATIENT, null, Checks.url("/", null));
      assertThat(recorder.await(r -> !r.up()).evidence()).startsWith("TLS handshake failed: ");
    }
  }

  @Test
  void aServerThatHangsUpInTheHandshake() {
    try (var server = new LoopbackServer(c -> assertThat(c.getInputStream().read()).isPositive())) {
      run(server.port(), PATIENT, null, Checks.url("/", null));
      assertThat(recorder.await(r -> !r.up()).evidence())
          .matches("closed during the TLS handshake|connection reset by peer");
    }
  }

  @Test
  void aServerThatIsSilentInTheHandshake() {
    try (var server = new LoopbackServer(LoopbackServer::waitForEnd)) {
      run(server.port(), Duration.ofMillis(150), null, Checks.url("/", null));
      assertThat(recorder.await(r -> !r.up()).evidence())
          .isEqualTo("no TLS handshake within 0.15 s");
    }
  }
}
