package dev.sluice.diagnose.watch;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static dev.sluice.director.testing.Blocks.ip;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.diagnose.symptom.VirtualMacProbe.Result;
import dev.sluice.diagnose.symptom.VirtualMacProbe.Target;
import dev.sluice.linux.thread.BackgroundPoll;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class VirtualMacWatchTest {
  private static final Map<String, Target> WEB =
      Map.of("web", new Target("eth0", ip("192.0.2.11"), ip("192.0.2.10")));

  private Result result = Result.REACHABLE;
  private int probes;
  private long now;
  private final VirtualMacWatch watch =
      new VirtualMacWatch(
          new BackgroundPoll("a test", Runnable::run, 0),
          Runnable::run,
          _ -> {
            probes++;
            return result;
          });

  private void probe(Result next) {
    result = next;
    for (int before = probes; probes == before; now += 1_000_000_000L) {
      watch.tick(WEB, now);
    }
  }

  @Test
  void threeFailuresInARowAreAWarningUntilTheMasterIsReached() {
    Stream.of(
            Result.CANNOT_SEND,
            Result.CANNOT_SEND,
            Result.UNKNOWN,
            Result.CANNOT_RECEIVE,
            Result.CANNOT_RECEIVE)
        .forEach(this::probe);
    assertThat(watch.problems()).isEmpty();
    probe(Result.CANNOT_RECEIVE);
    var life = raised(ProblemCode.VIRTUAL_MAC_BLOCKED, watch::problems);
    assertThat(life.problem().summary()).contains("hypervisor", "frames to the virtual MAC");
    probe(Result.REACHABLE);
    life.assertEnded();
  }

  @Test
  void theWarningEndsWhenThisDirectorIsNoLongerABackup() {
    Stream.of(Result.CANNOT_SEND, Result.CANNOT_SEND, Result.CANNOT_SEND).forEach(this::probe);
    var life = raised(ProblemCode.VIRTUAL_MAC_BLOCKED, watch::problems);
    watch.tick(Map.of(), now);
    life.assertEnded();
  }
}
