package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.check.conversation.AnswerVerdict;
import dev.sluice.check.conversation.Conversation;
import dev.sluice.check.conversation.TlsConversation;
import dev.sluice.check.protocol.SmtpConversation;
import dev.sluice.check.tls.TlsContexts;
import dev.sluice.check.tls.TlsOptions;
import dev.sluice.check.tls.TlsSession;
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
  private static final class Slow implements Conversation {
    private final EventLoop loop;
    private Runnable callback = () -> {};
    private @Nullable AnswerVerdict verdict;

    Slow(EventLoop loop) {
      this.loop = loop;
    }

    @Override
    public void whenProgressed(Runnable progressed) {
      callback = progressed;
    }

    @Override
    public void begin() {
      loop.timer(
              () -> {
                verdict = new AnswerVerdict(true, "done");
                callback.run();
              })
          .after(300_000_000);
    }

    @Override
    public boolean working() {
      return verdict == null;
    }

    @Override
    public void received(ByteBuffer bytes) {}

    @Override
    public void closed() {}

    @Override
    public ByteBuffer toSend() {
      return ByteBuffer.allocate(0);
    }

    @Override
    public @Nullable AnswerVerdict verdict() {
      return verdict;
    }

    @Override
    public boolean answering() {
      return false;
    }

    @Override
    public String awaited() {
      return "nothing";
    }
  }

  @Test
  void aServerIsNotLateWhileWeWork() throws Exception {
    var end = new CompletableFuture<Attempt.End>();
    try (var server = new LoopbackServer(LoopbackServer::waitForEnd);
        var loop = EventLoop.open("test")) {
      Thread running = Thread.ofPlatform().start(loop::run);
      loop.execute(() ->
          new ConnectionAttempt(
                  loop,
                  new SharedBuffer(),
                  Checks.to(server.port(), Duration.ofMillis(100)),
                  new Slow(loop),
                  Duration.ofMinutes(1).toNanos())
              .start(end::complete));
      assertThat(end.get(60, TimeUnit.SECONDS))
          .isInstanceOfSatisfying(
              Attempt.End.Judged.class,
              judged -> assertThat(judged.outcome().evidence()).isEqualTo("done"));
      loop.stop();
      running.join();
    }
  }

  @Test
  void nothingIsComputedForATryThatWasGivenUp() {
    var offloaded = new ArrayDeque<Runnable>();
    var options = new TlsOptions(TlsContexts.plain(), null, false, "", new TlsSession());
    var talk =
        new TlsConversation(
            new SmtpConversation("test"),
            options,
            (work, then) -> {
              offloaded.add(work);
              offloaded.add(then);
            });
    talk.begin();
    assertThat(talk.working()).isTrue();
    talk.abandoned();
    while (!offloaded.isEmpty()) {
      offloaded.remove().run();
    }
    assertThat(talk.toSend().hasRemaining()).as("no greeting was made").isFalse();
    assertThat(talk.verdict()).isNull();
  }
}
