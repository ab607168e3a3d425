package dev.sluice.linux.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.loop.EventLoop;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

class OrphanReaperTest {
  /** The JDK cannot list children while the process has no free file descriptor. */
  @Test
  void aRoundThatFailsIsNotTheLast() throws Exception {
    var rounds = new CountDownLatch(2);
    IntPredicate failing =
        _ -> {
          rounds.countDown();
          throw new IllegalStateException("Too many open files");
        };
    Process child = new ProcessBuilder("sleep", "600").start();
    try (EventLoop loop = EventLoop.open("orphans")) {
      Thread thread = Thread.ofPlatform().start(loop::run);
      try {
        loop.execute(() -> new OrphanReaper(loop, failing).reap());
        assertThat(rounds.await(20, TimeUnit.SECONDS)).isTrue();
      } finally {
        loop.stop();
        thread.join();
      }
    } finally {
      child.destroyForcibly();
    }
  }
}
