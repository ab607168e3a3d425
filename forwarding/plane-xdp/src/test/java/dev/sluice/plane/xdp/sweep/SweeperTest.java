package dev.sluice.plane.xdp.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Await;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SweeperTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final AtomicInteger begun = new AtomicInteger();
  private final AtomicInteger published = new AtomicInteger();

  private void awaitResult(Sweeper sweeper, Runnable sweep) {
    Await.until(
        "a result",
        PATIENCE,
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
    try (Sweeper sweeper = new Sweeper()) {
      sweeper.background();
      for (int i = 0; i < 5; i++) {
        sweeper.tick(sweep, published::incrementAndGet);
        Await.until("the sweep begins", PATIENCE, () -> begun.get() == 1);
      }
      assertThat(published).hasValue(0);
      end.complete(true);
      awaitResult(sweeper, sweep);
    }
  }

  @Test
  void aFailedSweepIsRepeatedAndNotPublished() {
    try (Sweeper sweeper = new Sweeper()) {
      sweeper.background();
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
    var pace = new SweepPace();
    assertThat(SweepPace.skips(30_000, 300)).isZero();
    assertThat(SweepPace.skips(100_000, 300)).isEqualTo(3);
    assertThat(SweepPace.skips(2_000_000, 10)).isEqualTo(3);
    pace.swept(SweepPace.skips(2_000_000, 300), 2_000_000, 2_000_000);
    assertThat(pace.isDue(2_250_000)).isTrue();
    for (int i = 0; i < 15; i++) {
      assertThat(pace.isDue(2_100_000)).isFalse();
    }
    assertThat(pace.isDue(2_100_000)).isTrue();
  }
}
