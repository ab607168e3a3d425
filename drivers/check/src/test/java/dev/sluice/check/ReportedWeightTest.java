package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** {@code AGENT_CHECK} and {@code weight_header}, against servers on the loopback address. */
class ReportedWeightTest {
  private static final Duration PATIENT = Duration.ofSeconds(20);

  private final Recorder recorder = new Recorder();

  /** Without the routine results, as the director gets them. */
  private final Recorder news = new Recorder();

  private final CheckEngine engine =
      CheckEngine.start(
          new CheckListener() {
            @Override
            public void result(CheckResult result) {
              news.result(result);
              recorder.result(result);
            }

            @Override
            public void routine(CheckResult result) {
              recorder.result(result);
            }
          });

  private final AtomicReference<LoopbackServer.Handler> handler =
      new AtomicReference<>(LoopbackServer::waitForEnd);
  private final LoopbackServer server =
      new LoopbackServer(connection -> handler.get().serve(connection));

  @AfterEach
  void close() {
    engine.close();
    server.close();
  }

  private void apply(Checker checker) {
    engine.apply(List.of(new CheckTarget(Checks.id(80, 0), checker)));
  }

  private static Checker agent(int port, Duration timeout) {
    return new Checker.Agent(Checks.to(port, timeout), null, Checks.quick());
  }

  private Checker http(Checker.HttpVersion version) {
    return new Checker.Http(
        Checks.to(server.port(), PATIENT),
        Checks.quick(),
        null,
        null,
        version,
        false,
        List.of(Checks.url("/", null)),
        "X-Weight");
  }

  private void say(String answer) {
    handler.set(c -> c.getOutputStream().write(answer.getBytes(StandardCharsets.ISO_8859_1)));
  }

  private void respond(String status, String header) {
    handler.set(LoopbackServer.answering("HTTP/1.0 " + status + " x~" + header + "~~"));
  }

  private String reportAt(String evidence) {
    return recorder.await(r -> r.evidence().startsWith(evidence)).report().text();
  }

  @Test
  void silenceAndNonsenseChangeNothing() {
    say("50%\n");
    apply(agent(server.port(), PATIENT));
    assertThat(reportAt("'50%'")).isEqualTo("50%");
    say("drain\n");
    assertThat(news.await(r -> r.evidence().equals("'drain'")).report().text())
        .isEqualTo("50% drain");
    say("banana\n");
    assertThat(reportAt("ignored: 'banana' has no percentage")).isEqualTo("50% drain");
    say("ready");
    assertThat(reportAt("ignored: the answer has no line end")).isEqualTo("50% drain");
    say("");
    assertThat(reportAt("ignored: closed without an answer")).isEqualTo("50% drain");
    say("ready ".repeat(10_000) + "\n");
    assertThat(reportAt("ignored: the answer is longer")).isEqualTo("50% drain");
    handler.set(LoopbackServer::waitForEnd);
    apply(agent(server.port(), Duration.ofMillis(50)));
    assertThat(reportAt("ignored: no answer within")).as("after a reload").isEqualTo("50% drain");
    assertThat(recorder.all()).allMatch(r -> r.up() && r.failures() == 0);
  }

  @Test
  void anotherAgentBeginsWithoutAReport() throws IOException {
    say("drain\n");
    apply(agent(server.port(), PATIENT));
    assertThat(reportAt("'drain'")).isEqualTo("drain");
    apply(agent(Checks.reservePort(), PATIENT));
    CheckResult refused = recorder.await(r -> r.evidence().equals("ignored: connection refused"));
    assertThat(refused.report().isEmpty()).isTrue();
    assertThat(refused.up()).isTrue();
  }

  @Test
  void sendsItsLineFirst() {
    handler.set(c -> {
      var in =
          new BufferedReader(new InputStreamReader(c.getInputStream(), StandardCharsets.UTF_8));
      c.getOutputStream().write(("up #" + in.readLine() + "\n").getBytes(StandardCharsets.UTF_8));
    });
    apply(new Checker.Agent(Checks.to(server.port(), PATIENT), "shop", Checks.quick()));
    assertThat(recorder.first().evidence()).isEqualTo("'up #shop'");
  }

  @Test
  void theHeaderOfAPassingResponseReplacesTheOneBefore() {
    respond("200", "x-weight: drain");
    apply(http(Checker.HttpVersion.HTTP_1_0));
    assertThat(reportAt("HTTP 200, X-Weight: drain")).isEqualTo("drain");
    respond("200", "X-Weight: 7");
    assertThat(news.await(r -> r.evidence().endsWith(": 7")).report().text()).isEqualTo("7");
    respond("200", "X-Weight: -1");
    assertThat(reportAt("HTTP 200, X-Weight is ignored: '-1' is not")).isEqualTo("7");
    respond("200", "X-Other: 3");
    assertThat(reportAt("HTTP 200, no header X-Weight")).isEqualTo("7");
    respond("503", "X-Weight: up 100%");
    assertThat(recorder.await(r -> !r.up()).report().text()).isEqualTo("7");
  }

  @Test
  void theHeaderAlsoComesByHttp2() {
    // HPACK: entry 8 is ":status: 200", and a literal field follows.
    byte[] head = "\210\000\010x-weight\00330%".getBytes(StandardCharsets.ISO_8859_1);
    // Empty SETTINGS, and HEADERS that end stream 1.
    ByteBuffer frames = ByteBuffer.allocate(18 + head.length);
    frames.putInt(4).put((byte) 0).putInt(0);
    frames.putInt(head.length << 8 | 1).put((byte) 5).putInt(1).put(head);
    handler.set(c -> {
      c.getOutputStream().write(frames.array());
      LoopbackServer.waitForEnd(c);
    });
    apply(http(Checker.HttpVersion.HTTP_2));
    assertThat(reportAt("HTTP 200")).isEqualTo("30%");
  }
}
