package dev.sluice.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.MetricsText;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.maintenance.StopAnswer;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Answers of every length, as a command gets them. */
@Timeout(60)
class AnswersTest {
  private static final Request STATUS = new Request.Status();
  private static final String AWKWARD = "a \"word\" \\ \t\u0001 é \ud83d\ude00\n";

  @TempDir Path folder;
  private RuntimeDir runtime;

  @BeforeEach
  void place() {
    runtime = new RuntimeDir(folder.resolve("run"), folder.resolve("state"));
  }

  private static DaemonApi saying(Answer metrics) {
    return (request, _) ->
        request instanceof Request.Metrics ? metrics : Answer.of(new StopAnswer(7));
  }

  /** Texts as this daemon writes them, and as older ones did, one after the other. */
  @Test
  void metricsArriveAsTheyAre() throws Exception {
    for (int length : new int[] {0, 1, 65_526, 65_527, 65_536, 200_000}) {
      String text = AWKWARD.repeat(length / 20) + "x".repeat(length);
      Answer ours = Answer.ofText(out -> out.write(text.getBytes(StandardCharsets.UTF_8)));
      for (Answer metrics : new Answer[] {ours, Answer.of(new MetricsText(text))}) {
        try (var _ = ControlServer.open(runtime, saying(metrics));
            var daemon = ControlClient.open(runtime)) {
          for (int i = 0; i < 2; i++) {
            var copy = new ByteArrayOutputStream();
            daemon.copyText(new Request.Metrics(), copy);
            assertThat(copy.toString(StandardCharsets.UTF_8)).isEqualTo(text);
            assertThat(daemon.send(STATUS, StopAnswer.class)).isEqualTo(new StopAnswer(7));
            copy.reset();
            daemon.copy(STATUS, copy);
            assertThat(copy).hasToString("{\"pid\":7}");
          }
        }
      }
    }
  }

  /** The action waits for the client here, so the client can only be answered before it. */
  @Test
  void anActionFollowsItsAnswer() throws Exception {
    var received = new CompletableFuture<Boolean>();
    var followed = new CompletableFuture<Boolean>();
    Runnable action =
        () -> followed.complete(received.completeOnTimeout(false, 1, TimeUnit.MINUTES).join());
    try (var _ =
            ControlServer.open(runtime, (_, _) -> Answer.of(new StopAnswer(7)).followedBy(action));
        var daemon = ControlClient.open(runtime)) {
      assertThat(daemon.send(new Request.Stop(), StopAnswer.class)).isEqualTo(new StopAnswer(7));
      received.complete(true);
      assertThat(followed.get(1, TimeUnit.MINUTES)).isTrue();
    }
  }

  @Test
  void aTextIsSentWhileItIsMade() throws Exception {
    var sent = new ByteArrayOutputStream();
    Answer.ofText(
            out -> {
              for (int i = 0; i < 100; i++) {
                assertThat(sent.size()).isGreaterThanOrEqualTo(i * 1000);
                out.write("x".repeat(1000).getBytes(StandardCharsets.US_ASCII));
              }
            })
        .write(sent);
    assertThat(sent.size()).isEqualTo(100_000 + "{\"text\":\"\"}".length());
  }

  @Test
  void aRefusalIsNotPrinted() throws Exception {
    String why = "the daemon is still starting: try again";
    try (var _ = ControlServer.open(runtime, (_, _) -> Answer.of(new Failure(why)));
        var daemon = ControlClient.open(runtime)) {
      var copy = new ByteArrayOutputStream();
      assertThatThrownBy(() -> daemon.copyText(new Request.Metrics(), copy))
          .isInstanceOf(RefusedException.class)
          .hasMessage(why);
      assertThatThrownBy(() -> daemon.copy(STATUS, copy)).isInstanceOf(RefusedException.class);
      assertThat(copy.size()).isZero();
    }
  }

  @Test
  void anAnswerThatWasBrokenOffIsNoneAndOneThatNeverBeganHasAReason() throws Exception {
    DaemonApi broken =
        (request, _) ->
            Answer.ofText(out -> {
              out.write(new byte[request instanceof Request.Metrics ? 1 << 20 : 10]);
              throw new IllegalStateException("secret detail");
            });
    try (var _ = ControlServer.open(runtime, broken);
        var daemon = ControlClient.open(runtime)) {
      assertThatThrownBy(() -> daemon.send(STATUS, MetricsText.class))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("see its log");
      assertThatThrownBy(() -> daemon.copyText(new Request.Metrics(), new ByteArrayOutputStream()))
          .isInstanceOf(NoDaemonException.class)
          .hasMessageContaining("in the middle of one");
    }
  }
}
