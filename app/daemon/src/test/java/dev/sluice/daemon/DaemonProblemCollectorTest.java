package dev.sluice.daemon;

import static dev.sluice.api.testing.ProblemLifecycle.raised;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class DaemonProblemCollectorTest {
  @Test
  void aThreadThatDiedIsAProblemForAMinute() {
    ThreadSupervisor.died(new Thread("sluice-test"), new IllegalStateException("on purpose"));
    var now = new AtomicLong(System.nanoTime());
    var problem =
        raised(ProblemCode.THREAD_FAILING, () -> DaemonProblemCollector.failingThreads(now.get()));

    now.addAndGet(TimeUnit.SECONDS.toNanos(61));
    problem.assertEnded();
  }
}
