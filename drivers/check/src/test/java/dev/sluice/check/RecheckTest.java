package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** When {@link CheckEngine#recheck} calls back. */
class RecheckTest {
  private static final Duration HOUR = Duration.ofHours(1);

  /** Verdicts and callbacks, in their order. */
  private final BlockingQueue<String> seen = new LinkedBlockingQueue<>();

  private final CheckEngine engine =
      CheckEngine.start(result -> {
        if (result.changed()) {
          seen.add(result.up() ? "up" : "down");
        }
      });

  private final AtomicInteger tries = new AtomicInteger();
  private final Semaphore asked = new Semaphore(0);
  private final Semaphore answers = new Semaphore(0);

  /** Fails the first try, and passes the others when it is allowed to. */
  private final LoopbackServer server =
      new LoopbackServer(connection -> {
        if (tries.incrementAndGet() > 1) {
          asked.release();
          answers.acquireUninterruptibly();
          LoopbackServer.answering("HTTP/1.0 200 OK~~").serve(connection);
        }
      });

  @AfterEach
  void close() {
    answers.release(100);
    engine.close();
    server.close();
  }

  private void check(String path) {
    Checker checker =
        Checks.http(
            Checks.to(server.port(), HOUR),
            Checks.pace(HOUR, 0, HOUR, false),
            Checks.url(path, null));
    engine.apply(List.of(new CheckTarget(Checks.id(80, 0), checker)));
  }

  private void expect(String... events) throws InterruptedException {
    for (String event : events) {
      assertThat(seen.poll(1, TimeUnit.MINUTES)).isEqualTo(event);
    }
  }

  private void recheckUntilAsked(String name) throws InterruptedException {
    engine.recheck(() -> seen.add(name));
    assertThat(asked.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
  }

  @Test
  void eachCallerIsCalledOnceAfterTheResults() throws InterruptedException {
    check("/");
    expect("down");
    recheckUntilAsked("first");
    recheckUntilAsked("second");
    answers.release(2);
    expect("up", "first", "second");

    engine.recheck(() -> seen.add("nothing is down"));
    expect("nothing is down");
    assertThat(tries).hasValue(3);
  }

  @Test
  void aChangedCheckInheritsTheDoubt() throws InterruptedException {
    check("/");
    expect("down");
    recheckUntilAsked("done");
    check("/other");
    assertThat(asked.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
    answers.release(2);
    expect("up", "done");
  }

  @Test
  void aResumedCheckIsTriedWithoutItsWarmup() throws InterruptedException {
    tries.set(1);
    answers.release();
    var pace = new Checker.Pace(HOUR, 0, HOUR, HOUR, true);
    Checker checker = Checks.http(Checks.to(server.port(), HOUR), pace, Checks.url("/", null));
    engine.apply(List.of(new CheckTarget(Checks.id(80, 0), checker)));
    engine.recheck(Set.of(Checks.id(80, 0)), () -> seen.add("done"));
    expect("up", "done");
  }

  @Test
  void aRemovedCheckIsNotWaitedFor() throws InterruptedException {
    check("/");
    expect("down");
    recheckUntilAsked("done");
    engine.apply(List.of());
    expect("done");
  }
}
