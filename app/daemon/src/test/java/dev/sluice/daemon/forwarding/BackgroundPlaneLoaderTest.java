package dev.sluice.daemon.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.testing.CountingPlane;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The director waits for the result of each attempt, so each must have one. */
class BackgroundPlaneLoaderTest {
  /** A core thread that is quicker than the loading one. */
  private static final Executor AT_ONCE = task -> new FutureTask<>(task, null).run();

  @Test
  void anAttemptRightAfterAFailureIsMade() throws Exception {
    var failure = new CompletableFuture<String>();
    var loaded = new CompletableFuture<Boolean>();
    var opening =
        new BackgroundPlaneLoader(
            AT_ONCE, _ -> loaded.complete(true), why -> failure.complete(why.sentence()));
    var _ = failure.thenRun(() -> opening.start(() -> new CountingPlane(0, 0)));

    opening.start(() -> {
      throw new IllegalStateException("no memory");
    });

    assertThat(loaded.get(60, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void aPlaneThatRefusesItsSettingsHasFailed() throws Exception {
    var failure = new CompletableFuture<String>();
    var opening =
        new BackgroundPlaneLoader(
            AT_ONCE,
            _ -> {
              throw new IllegalStateException("timeouts refused");
            },
            why -> failure.complete(why.sentence()));

    opening.start(() -> new CountingPlane(0, 0));

    assertThat(failure.get(60, TimeUnit.SECONDS)).contains("timeouts refused");
  }
}
