package dev.sluice.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.request.Request;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.api.token.Token;
import dev.sluice.http.server.RunningHttpListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class HttpApiTest {
  @Test
  void scrapersGetTheMetricsAsTheyAre() throws Exception {
    try (var site = new Site()) {
      assertThat(site.ask("GET", "/metrics"))
          .startsWith("HTTP/1.1 200 OK\r\n")
          .contains("Content-type: text/plain; version=0.0.4; charset=utf-8\r\n")
          .endsWith("\r\n\r\n" + Site.METRICS);
    }
  }

  @Test
  void headSaysTheSameWithoutBody() throws Exception {
    try (var site = new Site()) {
      assertThat(site.ask("HEAD", "/metrics"))
          .startsWith("HTTP/1.1 200 OK\r\n")
          .contains("Content-length: " + Site.METRICS.length() + "\r\n")
          .endsWith("\r\n\r\n");
    }
  }

  @Test
  void anAnswerOfAnyLengthArrivesWhole() throws Exception {
    String line = "x".repeat(99) + "\n";
    try (var site =
        new Site((_, _) ->
            Answer.ofText(out -> {
              for (int i = 0; i < 10_000; i++) {
                out.write(line.getBytes(java.nio.charset.StandardCharsets.US_ASCII));
              }
            }))) {
      // By HTTP/1.0, which knows no pieces.
      String answer = site.send("GET /metrics HTTP/1.0\r\n\r\n");
      assertThat(answer.substring(answer.indexOf("\r\n\r\n") + 4)).isEqualTo(line.repeat(10_000));
    }
  }

  @Test
  void whatIsNotThereIsSaidInJson() throws Exception {
    try (var site = new Site()) {
      assertThat(site.ask("GET", "/nothing"))
          .startsWith("HTTP/1.1 404 ")
          .endsWith("{\"error\":\"there is no /nothing\"}\n");
      assertThat(site.ask("POST", "/metrics"))
          .startsWith("HTTP/1.1 405 ")
          .contains("Allow: GET, HEAD\r\n");
    }
  }

  @Test
  void onlyAnAdministratorReloads() throws Exception {
    var orders = new ArrayList<Request>();
    try (var site =
        new Site((request, _) -> {
          orders.add(request);
          return Answer.of(
              new ReloadAnswer(
                  ReloadOutcome.REFUSED,
                  "/a.conf",
                  3,
                  0,
                  0,
                  List.of(),
                  "no '}'",
                  List.of(),
                  List.of(),
                  List.of(),
                  null,
                  null));
        })) {
      String admin = site.tokens.create("admin", Token.Role.ADMIN, Instant.now());
      String reader = site.tokens.create("reader", Token.Role.READ_ONLY, Instant.now());
      String path = "/api/v1/reload";
      assertThat(site.ask("POST", path)).startsWith("HTTP/1.1 401 ");
      assertThat(site.ask("POST", path, "Authorization: Bearer " + reader))
          .startsWith("HTTP/1.1 403 ");
      assertThat(site.ask("GET", path, "Authorization: Bearer " + admin))
          .startsWith("HTTP/1.1 405 ")
          .contains("Allow: POST\r\n");
      assertThat(orders).isEmpty();
      assertThat(site.ask("POST", path, "Authorization: Bearer " + admin))
          .startsWith("HTTP/1.1 409 ")
          .endsWith("{\"error\":\"no '}'\"}\n");
      assertThat(orders).containsExactly(new Request.Reload(false, "token admin", null));
    }
  }

  @Test
  void changesCarryTheTokensNameAndTheGeneration() throws Exception {
    var orders = new ArrayList<Request>();
    try (var site =
        new Site((request, _) -> {
          orders.add(request);
          boolean conflict =
              request instanceof Request.ChangeServices(var changes)
                  && Long.valueOf(3).equals(changes.generation());
          return Answer.of(
              new ServiceChangesAnswer(
                  4, false, conflict ? "4 is active" : null, conflict, List.of("x"), null));
        })) {
      String admin =
          "Authorization: Bearer " + site.tokens.create("ci", Token.Role.ADMIN, Instant.now());
      String path = "/api/v1/changes";
      String body = "{\"changes\":[{\"operation\":\"drain\",\"real\":\"192.0.2.21\"}]}";
      assertThat(site.post(path, body, admin))
          .startsWith("HTTP/1.1 200 ")
          .contains("Etag: \"4\"\r\n")
          .contains("\"changes\":[\"x\"]");
      assertThat(orders)
          .containsExactly(
              new Request.ChangeServices(
                  new ServiceChanges(
                      List.of(ServiceChange.of(ServiceChange.Operation.DRAIN, null, "192.0.2.21")),
                      false,
                      null,
                      "token ci")));
      assertThat(site.post(path, body, admin, "If-Match: \"3\""))
          .startsWith("HTTP/1.1 412 ")
          .endsWith("{\"error\":\"4 is active\",\"code\":\"generation_conflict\"}\n");
      assertThat(site.post(path, body, admin, "If-Match: \"x\"")).startsWith("HTTP/1.1 412 ");
      assertThat(site.post(path, body, admin, "If-Match: 4"))
          .startsWith("HTTP/1.1 412 ")
          .contains("in double quotes");
      for (String broken : List.of("", "{}", "[]", "{\"changes\":[]}", "{\"changes\":[{")) {
        assertThat(site.post(path, broken, admin)).as(broken).startsWith("HTTP/1.1 400 ");
      }
      assertThat(site.post(path, " ".repeat((1 << 20) + 1), admin)).startsWith("HTTP/1.1 413 ");
      assertThat(orders).hasSize(2);
    }
  }

  @Test
  void otherPagesGetNothing() throws Exception {
    try (var site = new Site()) {
      assertThat(site.ask("GET", "/metrics", "Host: evil.example")).startsWith("HTTP/1.1 421 ");
      assertThat(site.ask("GET", "/metrics", "Origin: http://evil.example"))
          .startsWith("HTTP/1.1 403 ");
      assertThat(site.ask("GET", "/metrics", "Host: director")).startsWith("HTTP/1.1 200 ");
    }
  }

  @Test
  void healthIsWhetherClientsAreServed() throws Exception {
    try (var site = new Site((_, _) -> Answer.of(Site.report("BACKUP")))) {
      assertThat(site.ask("GET", "/healthz"))
          .startsWith("HTTP/1.1 503 ")
          .endsWith("{\"error\":\"this director is not MASTER: web is BACKUP\"}\n");
    }
    try (var site = new Site()) {
      assertThat(site.ask("GET", "/healthz")).startsWith("HTTP/1.1 200 ");
    }
  }

  @Test
  void aDaemonThatStartsSaysSo() throws Exception {
    try (var site = new Site((_, _) -> Answer.of(new Failure("the daemon is still starting")))) {
      for (String path : List.of("/healthz", "/metrics", "/api/v1/status")) {
        assertThat(site.ask("GET", path))
            .startsWith("HTTP/1.1 503 ")
            .contains("Retry-after: 1\r\n")
            .endsWith("{\"error\":\"the daemon is still starting\"}\n");
      }
    }
  }

  /** The daemon's own failure is no answer, and no reason to end. */
  @Test
  void aFailureIsAnswered() throws Exception {
    try (var site =
        new Site((_, _) -> {
          throw new IllegalStateException("for this test");
        })) {
      assertThat(site.ask("GET", "/metrics")).startsWith("HTTP/1.1 503 ");
      assertThat(site.ask("GET", "/metrics")).startsWith("HTTP/1.1 503 ");
    }
  }

  @Test
  void manyIdleConnectionsKeepNobodyOut() throws Exception {
    var idle = new ArrayList<Socket>();
    try (var site = new Site()) {
      for (int i = 0; i < 500; i++) {
        idle.add(new Socket(Site.LOOPBACK, site.port));
      }
      assertThat(site.ask("GET", "/metrics")).startsWith("HTTP/1.1 200 ");
    } finally {
      for (Socket socket : idle) {
        socket.close();
      }
    }
  }

  @Test
  void aTakenAddressIsSaidAndOpenedLater() throws Exception {
    int port = Site.reservePort();
    try (var site = new Site()) {
      HttpApi api = site.api;
      ProblemLifecycle taken;
      try (var _ = new ServerSocket(port, 1, Site.LOOPBACK)) {
        api.apply(List.of(new HttpListenerConfig(Site.LOOPBACK, port, List.of(), null, false)));
        await(() -> !api.problems().isEmpty());
        taken = ProblemLifecycle.raised(ProblemCode.API_FAILED, api::problems);
        assertThat(taken.problem().summary())
            .startsWith("api: 127.0.0.1:" + port + " is not open: ")
            .contains("ss -ltnp");
      }
      await(() -> api.problems().isEmpty());
      taken.assertEnded();
      Site.awaitOpen(port);
      api.apply(List.of());
      await(() -> closed(port));
    }
  }

  /** As on a backup whose listener is on a VIP. */
  @Test
  void anAbsentAddressLeaksNoDescriptor() throws Exception {
    var absent = InetAddress.ofLiteral("192.0.2.99");
    Path nonlocalBind = Path.of("/proc/sys/net/ipv4/ip_nonlocal_bind");
    assumeTrue(Files.readAllLines(nonlocalBind).equals(List.of("0")));
    assumeTrue(NetworkInterface.getByInetAddress(absent) == null);
    var listener = new HttpListenerConfig(absent, 8080, List.of(), null, true);
    long before = openDescriptors();
    for (int i = 0; i < 600; i++) {
      assertThatThrownBy(() -> RunningHttpListener.open(listener, null, (_, _) -> {}).close())
          .isInstanceOf(IOException.class);
    }
    // Other tests may have opened some descriptors meanwhile.
    assertThat(openDescriptors() - before).isLessThan(300);
  }

  private static long openDescriptors() throws IOException {
    try (var all = Files.list(Path.of("/proc/self/fd"))) {
      return all.count();
    }
  }

  private static boolean closed(int port) {
    try (var _ = new Socket(Site.LOOPBACK, port)) {
      return false;
    } catch (IOException e) {
      return true;
    }
  }

  static void await(java.util.function.BooleanSupplier condition) {
    long end = System.nanoTime() + 60_000_000_000L;
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).isLessThan(end);
      LockSupport.parkNanos(2_000_000);
    }
  }
}
