package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class OverdueCheckTest {
  @Test
  void theChecksOfAThreadThatHangsAreFoundFromAnotherThread() throws Exception {
    var hangs = new CompletableFuture<Void>();
    var goesOn = new CompletableFuture<Void>();
    int port = Checks.reservePort();
    CheckListener stuck =
        _ -> {
          hangs.complete(null);
          goesOn.join();
        };
    try (var engine = CheckEngine.start(stuck)) {
      try {
        engine.apply(
            List.of(new CheckTarget(Checks.id(port, 0), Checks.tcp(port, Checks.quick()))));
        hangs.join();
        assertThat(engine.overdue(System.nanoTime())).isEmpty();
        assertThat(engine.overdue(System.nanoTime() + Duration.ofMinutes(5).toNanos()))
            .containsExactly(
                new OverdueCheck(Checks.id(port, 0), "TCP_CHECK", OverdueCheck.Cause.NOT_RUNNING));
      } finally {
        goesOn.complete(null);
      }
    }
  }
}
