package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.check.conversation.CheckConversation;
import dev.sluice.check.conversation.ResponseEvaluation;
import dev.sluice.check.conversation.TlsConversation;
import dev.sluice.check.protocol.SmtpConversation;
import dev.sluice.check.tls.CheckTlsContextCache;
import dev.sluice.check.tls.TlsOptions;
import dev.sluice.check.tls.TlsResumptionState;
import dev.sluice.linux.loop.EventLoop;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Work for a handshake outside the loop: it delays nobody else. */
class SlowDirectorTest {
  /** Computes for three time-outs, then passes. */
  private static final class Slow implements CheckConversation {
    private final EventLoop loop;
    private Runnable callback = () -> {};
    private @Nullable ResponseEvaluation result;

    Slow(EventLoop loop) {
      this.loop = loop;
    }

    @Override
    public void setProgressCallback(Runnable progressed) {
      callback = progressed;
    }

    @Override
    public void begin() {
      loop.timer(
              () -> {
                result = new ResponseEvaluation(true, "done");
                callback.run();
              })
          .after(300_000_000);
    }

    @Override
    public boolean hasBackgroundWork() {
      return result == null;
    }

    @Override
    public void received(ByteBuffer bytes) {}

    @Override
    public void onEndOfStream() {}

    @Override
    public ByteBuffer toSend() {
      return ByteBuffer.allocate(0);
    }

    @Override
    public @Nullable ResponseEvaluation result() {
      return result;
    }

    @Override
    public boolean hasResponseStarted() {
      return false;
    }

    @Override
    public String describeExpected() {
      return "nothing";
    }
  }

  @Test
  void aServerIsNotLateWhileWeWork() throws Exception {
    var end = new CompletableFuture<CheckAttempt.End>();
    try (var server = new LoopbackServer(LoopbackServer::waitForEnd);
        var loop = EventLoop.open("test")) {
      Thread running = Thread.ofPlatform().start(loop::run);
      loop.execute(() ->
          new TcpCheckAttempt(
                  loop,
                  new CheckIoBuffer(),
                  Checks.to(server.port(), Duration.ofMillis(100)),
                  new Slow(loop),
                  Duration.ofMinutes(1).toNanos())
              .start(end::complete));
      assertThat(end.get(60, TimeUnit.SECONDS))
          .isInstanceOfSatisfying(
              CheckAttempt.End.Completed.class,
              judged -> assertThat(judged.outcome().evidence()).isEqualTo("done"));
      loop.stop();
      running.join();
    }
  }

  @Test
  void nothingIsComputedForATryThatWasGivenUp() {
    var offloaded = new ArrayDeque<Runnable>();
    var options =
        new TlsOptions(CheckTlsContextCache.plain(), null, false, "", new TlsResumptionState());
    var talk =
        new TlsConversation(
            new SmtpConversation("test"),
            options,
            (work, then) -> {
              offloaded.add(work);
              offloaded.add(then);
            });
    talk.begin();
    assertThat(talk.hasBackgroundWork()).isTrue();
    talk.onAttemptEnded();
    while (!offloaded.isEmpty()) {
      offloaded.remove().run();
    }
    assertThat(talk.toSend().hasRemaining()).as("no greeting was made").isFalse();
    assertThat(talk.result()).isNull();
  }
}
