package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code any_answer}, at servers and at programs on this machine. */
class AnyAnswerTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration SHORT = Duration.ofMillis(100);
  private static final InetAddress VIP = InetAddress.ofLiteral("127.0.0.1");

  private final Recorder recorder = new Recorder();

  private static Checker.Tcp check(
      String address, int port, Duration timeout, InetAddress... vips) {
    return new Checker.Tcp(
        new Checker.Connection(InetAddress.ofLiteral(address), port, null, 0, null, 0, timeout),
        false,
        Checks.pace(HOUR, 0, HOUR, false),
        true,
        List.of(vips));
  }

  private CheckEngine start(Checker checker) {
    var engine = CheckEngine.start(recorder);
    engine.apply(List.of(new CheckTarget(Checks.id(1, 0), checker)));
    return engine;
  }

  @ParameterizedTest
  @ValueSource(strings = {"close", "reset", "greeting"})
  void theProgramGetsNoRequestAndAnythingIsAnAnswer(String answer) throws IOException {
    try (var server = new ServerSocket(0, 50, VIP);
        var _ = start(check("127.0.0.1", server.getLocalPort(), HOUR));
        Socket accepted = server.accept()) {
      assertThat(accepted.getInputStream().read()).isEqualTo(-1);
      if (answer.equals("greeting")) {
        accepted.getOutputStream().write(21);
      } else {
        accepted.setSoLinger(answer.equals("reset"), 0);
        accepted.getInputStream().close();
      }
      assertThat(recorder.first().evidence()).isEqualTo("answers");
      assertThat(recorder.first().up()).isTrue();
    }
  }

  @Test
  void aServerThatNeverAnswersPassesButAProgramHasToAccept() throws IOException {
    try (var server = new ServerSocket(0, 50, VIP)) {
      try (var _ = start(check("127.0.0.1", server.getLocalPort(), SHORT))) {
        assertThat(recorder.first().evidence()).contains("the missing answer is ignored");
        assertThat(recorder.first().up()).isTrue();
      }
      var local = new AnyAnswerTest();
      try (var _ = local.start(check("127.0.0.1", server.getLocalPort(), SHORT, VIP))) {
        assertThat(local.recorder.first().evidence()).contains("accepts no connections");
        assertThat(local.recorder.first().up()).isFalse();
      }
    }
  }

  @Test
  void aProgramIsAlsoProbedAtTheVirtualAddress() throws IOException {
    try (var server = new ServerSocket(0, 50, VIP);
        var _ = start(check("127.0.0.2", server.getLocalPort(), HOUR, VIP))) {
      server.accept().close();
      assertThat(recorder.first().evidence()).isEqualTo("answers");
    }
  }

  @Test
  void aClosedPortFails() throws IOException {
    try (var _ = start(check("127.0.0.1", Checks.reservePort(), HOUR, VIP))) {
      assertThat(recorder.first().refusing()).isTrue();
    }
  }

  @Test
  void silenceFailsAfterTwoAnswersInARow() {
    var answer = new CheckOutcome(true, null, "answers", 1, -1, 2);
    var silence =
        new CheckOutcome(
            false, null, "no answer within 0.7 s", 1, -1, 2, CheckOutcome.Failure.SILENT);
    SilentProgramFilter filter = SilentProgramFilter.of(check("127.0.0.1", 80, HOUR));
    assertThat(
            List.of(silence, answer, silence, answer, silence, answer, answer, silence).stream()
                .map(outcome -> filter.apply(outcome).passed()))
        .containsExactly(true, true, true, true, true, true, true, false);
  }
}
