package dev.sluice.plane.xdp.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Await;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SweepSchedulerTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final AtomicInteger begun = new AtomicInteger();
  private final AtomicInteger published = new AtomicInteger();

  private void awaitResult(SweepScheduler sweeper, Runnable sweep) {
    Await.until(
        "a result",
        TIMEOUT,
        () -> {
          sweeper.tick(sweep, published::incrementAndGet);
          return published.get() > 0;
        });
  }

  @Test
  void ticksGoOnWhileASweepHangs() {
    var end = new CompletableFuture<Boolean>().completeOnTimeout(true, 1, TimeUnit.MINUTES);
    Runnable sweep =
        () -> {
          begun.incrementAndGet();
          end.join();
        };
    try (SweepScheduler sweeper = new SweepScheduler()) {
      sweeper.startThread();
      for (int i = 0; i < 5; i++) {
        sweeper.tick(sweep, published::incrementAndGet);
        Await.until("the sweep begins", TIMEOUT, () -> begun.get() == 1);
      }
      assertThat(published).hasValue(0);
      end.complete(true);
      awaitResult(sweeper, sweep);
    }
  }

  @Test
  void aFailedSweepIsRepeatedAndNotPublished() {
    try (SweepScheduler sweeper = new SweepScheduler()) {
      sweeper.startThread();
      awaitResult(
          sweeper,
          () -> {
            if (begun.incrementAndGet() == 1) {
              throw new IllegalStateException("on purpose");
            }
          });
      assertThat(begun).hasValueGreaterThan(1);
    }
  }

  @Test
  void aLargeTableIsSweptSeldomUnlessItGrows() {
    var pace = new SweepThrottle();
    assertThat(SweepThrottle.ticksToSkip(8_000, 300)).isZero();
    assertThat(SweepThrottle.ticksToSkip(25_000, 300)).isEqualTo(3);
    assertThat(SweepThrottle.ticksToSkip(2_000_000, 10)).isEqualTo(3);
    pace.onSwept(SweepThrottle.ticksToSkip(2_000_000, 300), 2_000_000, 2_000_000);
    assertThat(pace.isDue(2_250_000)).isTrue();
    for (int i = 0; i < 15; i++) {
      assertThat(pace.isDue(2_100_000)).isFalse();
    }
    assertThat(pace.isDue(2_100_000)).isTrue();
  }
}
