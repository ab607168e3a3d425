package dev.sluice.daemon.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FailureLoggingTaskTest {
  @Test
  void whatIsRepeatedGoesOnAfterAnError() throws InterruptedException {
    var turns = new CountDownLatch(3);
    try (var executor = Executors.newSingleThreadScheduledExecutor()) {
      var housekeeping =
          executor.scheduleWithFixedDelay(
              new FailureLoggingTask(
                  "housekeeping",
                  () -> {
                    turns.countDown();
                    throw new NoClassDefFoundError("taken away by an upgrade");
                  }),
              0,
              1,
              TimeUnit.MILLISECONDS);
      assertThat(turns.await(60, TimeUnit.SECONDS)).as("a third turn").isTrue();
      boolean _ = housekeeping.cancel(false);
    }
  }
}
