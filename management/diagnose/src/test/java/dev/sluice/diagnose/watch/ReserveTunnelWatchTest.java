package dev.sluice.diagnose.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.diagnose.symptom.ServerProbeResult.Direct;
import dev.sluice.diagnose.symptom.TunnelProbe.Target;
import dev.sluice.linux.thread.BackgroundPoll;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When failed probes of a tunnel become a problem. */
class ReserveTunnelWatchTest {
  private static final Target SERVER =
      new Target(
          InetAddress.ofLiteral("10.2.0.21"),
          Tunnel.ipip(),
          new InetSocketAddress(InetAddress.ofLiteral("198.51.100.10"), 80));

  private Direct reply = Direct.ANSWERS;
  private boolean outOfThreads;
  private int rounds;
  private long now;
  private final ReserveTunnelWatch watch =
      new ReserveTunnelWatch(
          new BackgroundPoll("a test", this::execute, 0),
          Runnable::run,
          _ -> Map.of(SERVER, reply));

  private void execute(Runnable round) {
    if (outOfThreads) {
      throw new OutOfMemoryError("unable to create native thread");
    }
    rounds++;
    round.run();
  }

  private List<String> problemsAfter(int seconds) {
    for (int i = 0; i < seconds; i++) {
      now += 1_000_000_000L;
      watch.tick(now);
    }
    return watch.problems(Object::toString).stream().map(Problem::sentence).toList();
  }

  @Test
  void aWorkingTunnelIsProbedTwiceAMinute() {
    watch.setTargets(Set.of(SERVER));
    assertThat(problemsAfter(120)).isEmpty();
    assertThat(rounds).isEqualTo(4);
  }

  @Test
  void theSecondFailedRoundIsAProblemThatEndsSoonAfterTheRepair() {
    reply = Direct.SILENT;
    watch.setTargets(Set.of(SERVER));
    assertThat(problemsAfter(1)).isEmpty();
    assertThat(problemsAfter(5))
        .singleElement()
        .asString()
        .contains(
            "10.2.0.21 (in reserve) gets no reply",
            "realserver add 198.51.100.10 --tunnel",
            "IP protocol 4");
    var life =
        ProblemLifecycle.raised(
            ProblemCode.RESERVE_SERVER_UNUSABLE, () -> watch.problems(Object::toString));
    reply = Direct.ANSWERS;
    assertThat(problemsAfter(5)).isEmpty();
    life.assertEnded();
  }

  @Test
  void aRefusalBlamesTheProgramAndEndsWhenTheCheckTakesTheServerOut() {
    reply = Direct.REFUSES;
    watch.setTargets(Set.of(SERVER));
    assertThat(problemsAfter(6))
        .singleElement()
        .asString()
        .contains("is refused", "listen on all addresses");
    watch.setTargets(Set.of());
    assertThat(problemsAfter(0)).isEmpty();
  }

  @Test
  void probesGoOnAfterOneRoundCouldNotStart() {
    watch.setTargets(Set.of(SERVER));
    outOfThreads = true;
    assertThatThrownBy(() -> watch.tick(1)).isInstanceOf(OutOfMemoryError.class);
    outOfThreads = false;
    watch.tick(60_000_000_000L);
    assertThat(rounds).isOne();
  }
}
