package dev.sluice.linux.thread;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BackgroundPollTest {
  private static final long INTERVAL = 10;

  private final Queue<Runnable> background = new ArrayDeque<>();
  private final Queue<Runnable> caller = new ArrayDeque<>();
  private final List<String> results = new ArrayList<>();
  private final BackgroundPoll poll = new BackgroundPoll("a test", this::execute, INTERVAL);
  private boolean outOfThreads;

  private void execute(Runnable task) {
    if (outOfThreads) {
      throw new OutOfMemoryError("unable to create native thread");
    }
    background.add(task);
  }

  /** Returns whether a run has started at this time, and finishes that run. */
  private boolean runsAt(long now) {
    results.clear();
    poll.startIfDue(now, () -> results.add("ran"));
    while (!background.isEmpty()) {
      background.remove().run();
    }
    return !results.isEmpty();
  }

  private static String fail() {
    throw new NoClassDefFoundError("planted");
  }

  /** Returns whether the supervisor lists a thread after it has run the task. */
  private static boolean isFailingAfter(String thread, Runnable task) throws InterruptedException {
    var escaped = new ArrayList<Throwable>();
    Thread.ofPlatform()
        .name(thread)
        .uncaughtExceptionHandler((_, thrown) -> escaped.add(thrown))
        .start(task)
        .join();
    assertThat(escaped).isEmpty();
    return ThreadSupervisor.failing(System.nanoTime()).containsKey(thread);
  }

  @Test
  void theFirstRunIsDueAtOnceAndTheNextAfterTheInterval() {
    assertThat(runsAt(-100)).isTrue();
    assertThat(runsAt(-91)).isFalse();
    assertThat(runsAt(-90)).isTrue();
  }

  @Test
  void theNextRunCanBeMoved() {
    poll.dueAt(50);
    assertThat(runsAt(49)).isFalse();
    assertThat(runsAt(50)).isTrue();
    poll.setInterval(2);
    assertThat(runsAt(51)).isFalse();
    assertThat(runsAt(52)).isTrue();
  }

  @Test
  void aRunInProgressBlocksTheNext() {
    poll.startIfDue(0, () -> {});
    poll.startIfDue(100, () -> {});
    poll.start(100, () -> "second", "fallback", caller::add, results::add);
    assertThat(background).hasSize(1);
  }

  @Test
  void aRunLastsUntilItsResultIsDelivered() {
    poll.start(0, () -> "found", "fallback", caller::add, results::add);
    background.remove().run();
    assertThat(poll.isIdle()).isFalse();
    caller.remove().run();
    assertThat(results).containsExactly("found");
    assertThat(poll.isIdle()).isTrue();
  }

  @Test
  void aFailedStartDoesNotEndThePolling() {
    outOfThreads = true;
    assertThatThrownBy(() -> runsAt(0)).isInstanceOf(OutOfMemoryError.class);
    outOfThreads = false;
    assertThat(runsAt(INTERVAL)).isTrue();
  }

  @Test
  void aTaskThatKeepsThrowingIsReportedAndDoesNotEndThePolling() throws InterruptedException {
    for (int run = 1; run <= 3; run++) {
      poll.startIfDue(run * INTERVAL, BackgroundPollTest::fail);
      assertThat(isFailingAfter("test-poll-throws", background.remove())).isEqualTo(run == 3);
    }
    assertThat(runsAt(4 * INTERVAL)).isTrue();
  }

  @Test
  void aTaskThatThrowsOnItsOwnThreadIsReportedAtOnceAndYieldsTheFallback() throws Exception {
    var own = BackgroundPoll.onNewThreads("test-poll-own", INTERVAL);
    var delivery = new CompletableFuture<Runnable>();
    own.start(0, BackgroundPollTest::fail, "fallback", delivery::complete, results::add);
    delivery.get(1, TimeUnit.MINUTES).run();
    assertThat(results).containsExactly("fallback");
    assertThat(own.isDue(INTERVAL)).isTrue();
    assertThat(ThreadSupervisor.failing(System.nanoTime())).containsKey("test-poll-own");
  }

  @Test
  void afterTheStopNoRunStartsAndNoFailureIsReported() throws InterruptedException {
    // After two failures, a third one would list the thread.
    for (int run = 1; run <= 3; run++) {
      poll.startIfDue(run * INTERVAL, BackgroundPollTest::fail);
      if (run == 3) {
        poll.stop();
      }
      assertThat(isFailingAfter("test-poll-stops", background.remove())).isFalse();
    }
    assertThat(runsAt(4 * INTERVAL)).isFalse();
  }

  @Test
  void aResultForACallerThatHasShutDownIsDroppedWithoutAnException() throws InterruptedException {
    var core =
        new WatchedScheduler("a test", StallMonitor.Kind.LOOP, Thread.ofPlatform().factory());
    poll.start(0, () -> "late", "fallback", core, results::add);
    core.close();
    assertThat(isFailingAfter("test-poll-late", background.remove())).isFalse();
    assertThat(results).isEmpty();
  }
}
