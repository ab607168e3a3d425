package dev.sluice.daemon.loop;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.thread.StallMonitor;
import dev.sluice.linux.thread.WatchedScheduler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class StallReporterTest {
  private final String name = "of test " + System.identityHashCode(this);

  private final StallReporter reporter = new StallReporter();
  private final CompletableFuture<Void> goesOn = new CompletableFuture<>();
  private long now = System.nanoTime() + 2 * StallReporter.LIMIT_NANOS;

  @AfterEach
  void release() {
    goesOn.complete(null);
  }

  private void hang(Executor executor) {
    var hangs = new CompletableFuture<Void>();
    executor.execute(() -> {
      hangs.complete(null);
      goesOn.join();
    });
    hangs.join();
  }

  /** Other tests in this JVM leave work behind, which is late by the clock of this test. */
  private List<Problem> scan() {
    now += TimeUnit.SECONDS.toNanos(1);
    reporter.scan(now);
    return reporter.problems().stream().filter(p -> p.summary().contains(name)).toList();
  }

  @Test
  void aLoopThatHangsIsReportedUntilItEnds() throws InterruptedException {
    try (var loop = EventLoop.open(name)) {
      Thread thread = Thread.ofPlatform().start(loop::run);
      hang(loop::execute);
      var _ = scan();
      var problem = raised(ProblemCode.WORK_STUCK, this::scan);
      assertThat(scan())
          .singleElement()
          .extracting(Problem::summary)
          .asString()
          .startsWith("the loop " + name);
      assertThat(reporter.needsRestart()).isTrue();

      goesOn.complete(null);
      loop.stop();
      thread.join();
      problem.assertEnded();
    }
  }

  @Test
  void workThatIsLateAtOnlyOneScanIsNotReported() {
    try (var _ = StallMonitor.during(name, StallMonitor.Kind.LOOP)) {
      assertThat(scan()).isEmpty();
    }
    assertThat(scan()).isEmpty();
  }

  @Test
  void aWriteThatHangsIsBlamedOnTheDisk() {
    hang(StateFile.thread("storing the file " + name));
    var _ = scan();
    assertThat(scan())
        .singleElement()
        .extracting(Problem::remedy)
        .asString()
        .startsWith("check the disk");
  }

  @Test
  void anExecutorThatHangsIsReported() {
    try (var executor = new WatchedScheduler(name, StallMonitor.Kind.LOOP, Thread::new)) {
      hang(executor);
      var _ = scan();
      List<Problem> found = scan();
      goesOn.complete(null);
      assertThat(found).hasSize(1);
    }
  }
}
