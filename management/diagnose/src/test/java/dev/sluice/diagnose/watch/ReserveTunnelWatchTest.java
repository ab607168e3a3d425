package dev.sluice.diagnose.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.diagnose.symptom.ServerProbeResult.Direct;
import dev.sluice.diagnose.symptom.TunnelProbe.Target;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.linux.thread.BackgroundPoll;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.DeadTunnel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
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
          asked -> asked.stream().collect(Collectors.toMap(t -> t, this::replyTo)));

  private Direct replyTo(Target target) {
    return target.equals(SERVER) ? reply : Direct.SILENT;
  }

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
            "10.2.0.21 (in another site) gets no reply",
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
    assertThat(watch.dead()).map(DeadTunnel::isRefused).containsExactly(true);
    watch.setTargets(Set.of());
    assertThat(problemsAfter(0)).isEmpty();
  }

  @Test
  void aDeadTunnelIsKnownToHaveAnsweredAlsoAfterItsServerWasOut() {
    reply = Direct.SILENT;
    watch.setTargets(Set.of(SERVER));
    assertThat(problemsAfter(6)).hasSize(1);
    assertThat(watch.dead()).map(DeadTunnel::hasAnswered).containsExactly(false);

    reply = Direct.ANSWERS;
    assertThat(problemsAfter(5)).isEmpty();
    assertThat(watch.dead()).isEmpty();

    reply = Direct.SILENT;
    watch.setTargets(Set.of());
    watch.setTargets(Set.of(SERVER));
    assertThat(problemsAfter(10)).hasSize(1);
    assertThat(watch.dead()).map(DeadTunnel::hasAnswered).containsExactly(true);
  }

  @Test
  void anAnswerForOneVipProvesNothingAboutAnother() {
    var vip = new InetSocketAddress(InetAddress.ofLiteral("198.51.100.11"), 80);
    watch.setTargets(Set.of(SERVER, new Target(SERVER.server(), Tunnel.ipip(), vip)));
    assertThat(problemsAfter(6)).hasSize(1);
    assertThat(watch.dead()).map(DeadTunnel::hasAnswered).containsExactly(false);
  }

  @Test
  void aServerIsProbedWhileItIsBorrowedOrDrainedButNotWhileItIsDownOrUnchecked() {
    var remote = new RealKey(SERVER.server(), 80);
    TestDirector director =
        TestDirector.of(
            Blocks.site("north", "")
                + Blocks.service("198.51.100.10", "", Blocks.ONE, remote).replace("DR", "TUN"));
    director.check(true, Blocks.ONE, remote);
    assertThat(ReserveTunnelWatch.targets(director.view())).containsExactly(SERVER);
    director.check(false, Blocks.ONE);
    assertThat(ReserveTunnelWatch.targets(director.view())).as("borrowed").containsExactly(SERVER);
    director.check(true, Blocks.ONE);
    director.change(ServiceChange.of(Operation.DRAIN, null, remote.toString()));
    assertThat(ReserveTunnelWatch.targets(director.view())).as("drained").containsExactly(SERVER);
    director.check(false, remote);
    assertThat(ReserveTunnelWatch.targets(director.view())).as("down").isEmpty();
    director.change(ServiceChange.of(Operation.MAINTENANCE, null, remote.toString()));
    assertThat(ReserveTunnelWatch.targets(director.view())).as("unchecked").isEmpty();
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
