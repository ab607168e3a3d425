package dev.sluice.linux.thread;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WatchedSchedulerTest {
  @Test
  void aTaskThatArrivesAfterTheShutdownIsDroppedWithoutAnException() {
    var runs = new AtomicInteger();
    var scheduler =
        new WatchedScheduler("a test", StallMonitor.Kind.LOOP, Thread.ofPlatform().factory());
    scheduler.execute(runs::incrementAndGet);
    scheduler.close();

    scheduler.execute(runs::incrementAndGet);
    var _ = scheduler.schedule(runs::incrementAndGet, 0, TimeUnit.SECONDS);

    assertThat(scheduler.getQueue()).isEmpty();
    assertThat(runs).hasValue(1);
  }
}
