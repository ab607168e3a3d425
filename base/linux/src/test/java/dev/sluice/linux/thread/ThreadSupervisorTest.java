package dev.sluice.linux.thread;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ThreadSupervisorTest {
  private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

  @Test
  void workThatDiesIsRestartedAndListedForAMinute() throws InterruptedException {
    var runs = new AtomicInteger();
    long begin = System.nanoTime();
    ThreadSupervisor.start(
            "test-dies",
            () -> false,
            () -> {
              if (runs.incrementAndGet() < 3) {
                Thread.currentThread().interrupt();
                throw new NoClassDefFoundError("planted");
              }
            })
        .join();
    assertThat(runs).hasValue(3);
    assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofMillis(300));
    assertThat(ThreadSupervisor.failing(begin)).containsKey("test-dies");
    assertThat(ThreadSupervisor.failing(System.nanoTime() + MINUTE)).doesNotContainKey("test-dies");
  }

  @Test
  void stoppedWorkIsNotRestarted() throws InterruptedException {
    var runs = new AtomicInteger();
    ThreadSupervisor.start(
            "test-stopped",
            () -> true,
            () -> {
              if (runs.incrementAndGet() == 1) {
                throw new IllegalStateException("planted");
              }
            })
        .join();
    assertThat(runs).hasValue(1);
  }

  @Test
  void onlyRepeatedFailuresOfTasksAreListed() throws Exception {
    try (var timers = new SupervisedTimers("test-timers")) {
      for (int failures = 1; failures <= 3; failures++) {
        timers.execute(() -> {
          throw new IllegalStateException("planted");
        });
        var failing = timers.submit(() -> ThreadSupervisor.failing(System.nanoTime())).get();
        assertThat(failing.containsKey("test-timers")).isEqualTo(failures == 3);
      }
    }
  }

  @Test
  void backoffDoublesUpToALimitAndResetsAfterAQuietMinute() {
    FailureStreak streak = FailureStreak.NONE;
    List<Long> millis = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      streak = streak.plus(true, streak.lastNanos() + streak.backoffNanos());
      millis.add(streak.backoffNanos() / 1_000_000);
    }
    assertThat(millis).startsWith(100L, 200L, 400L).isSorted().endsWith(30_000L);
    assertThat(streak.plus(true, streak.lastNanos() + MINUTE).count()).isOne();
  }
}
