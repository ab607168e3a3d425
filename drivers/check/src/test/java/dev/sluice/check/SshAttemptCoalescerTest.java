package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** SSH_CHECK of many services that have one server. */
class SshAttemptCoalescerTest {
  private static Checker ssh(int port, int retry) {
    return new Checker.Greeting(
        Checker.Application.SSH,
        Checks.to(port, Duration.ofSeconds(20 + retry)),
        false,
        null,
        null,
        null,
        null,
        Checks.pace(Duration.ofMillis(20), retry, Duration.ofMillis(20), false),
        null);
  }

  @Test
  void manyChecksAreFewConnectionsAndADeadServerIsFoundOut() {
    var connections = new AtomicInteger();
    var recorder = new Recorder();
    long begun = System.nanoTime();
    try (var engine = CheckEngine.start(recorder)) {
      var server =
          new LoopbackServer(c -> {
            int _ = connections.incrementAndGet();
            c.getOutputStream().write("SSH-2.0-x\r\n".getBytes(StandardCharsets.US_ASCII));
            LoopbackServer.waitForEnd(c);
          });
      try (server) {
        var checks = new ArrayList<CheckTarget>();
        for (int i = 1; i <= 10; i++) {
          checks.add(new CheckTarget(Checks.id(i, 0), ssh(server.port(), i)));
        }
        engine.apply(checks);
        for (int i = 1; i <= 10; i++) {
          int port = i;
          CheckResult passed = recorder.await(r -> r.id().port() == port && r.outcome() != null);
          assertThat(passed.evidence()).isEqualTo("SSH-2.0-x");
        }
        recorder.await(_ -> engine.snapshot().stream().allMatch(s -> s.runs() > 10));
        long periods = 1 + (System.nanoTime() - begun) / SshAttemptCoalescer.MAX_AGE_NANOS;
        assertThat(connections.get()).isBetween(1, (int) periods);
      }
      for (int i = 1; i <= 10; i++) {
        int port = i;
        recorder.await(r -> r.id().port() == port && r.changed() && !r.up());
      }
      engine.apply(List.of());
    }
  }
}
