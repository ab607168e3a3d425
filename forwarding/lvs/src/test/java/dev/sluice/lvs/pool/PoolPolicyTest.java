package dev.sluice.lvs.pool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Slow start and fail-open. */
class PoolPolicyTest extends PoolFixture {
  private static PoolPolicy slowly(int seconds) {
    return new PoolPolicy(Duration.ofSeconds(seconds), null, 0, List.of(), null, null);
  }

  private static PoolPolicy open(int below, int until, boolean percent) {
    return new PoolPolicy(
        Duration.ZERO,
        new PoolPolicy.FailOpen(
            new PoolPolicy.Share(below, percent), new PoolPolicy.Share(until, percent)),
        0,
        List.of(),
        null,
        null);
  }

  @Test
  void slowStartGrowsTheWeightAfterAFailureAndNeverAtTheStart() {
    setup.policy = slowly(10);
    setup.weights = new int[] {1, 3, 1};
    setup.alpha = true;
    start();
    assertThat(up(1)).startsWith("up1");
    assertThat(table()).isEqualTo("1:1");
    up(2);
    up(3);
    assertThat(table()).isEqualTo("1:1 2:3 3:1");
    down(2);
    assertThat(up(2)).isEqualTo("up2");
    // All weights are ten times as large meanwhile, so that there is a tenth of 1.
    assertThat(table()).isEqualTo("1:10 2:3 3:10");
    assertThat(pool.isInSlowStart()).isTrue();
    now += 5_000_000_000L;
    feed(new PoolInput.Tick());
    assertThat(table()).isEqualTo("1:10 2:15 3:10");
    assertThat(pool.status().reals()).map(PoolStatus.Real::weight).containsExactly(1, 2, 1);
    now += 5_000_000_000L;
    feed(new PoolInput.Tick());
    assertThat(table()).isEqualTo("1:1 2:3 3:1");
    assertThat(pool.isInSlowStart()).isFalse();
  }

  @Test
  void slowStartCountsWhollyForTheQuorumAndEndsWithTheServer() {
    setup.policy = slowly(10);
    setup.quorum = 3;
    start();
    assertThat(down(2)).isEqualTo("down2 quorum-2/3");
    assertThat(up(2)).isEqualTo("up2 quorum+3/3");
    down(2);
    assertThat(table()).isEqualTo("1:1 3:1");
    assertThat(pool.isInSlowStart()).isFalse();
  }

  private String session(boolean up) {
    var reasons = Map.of(new RealKey(ip("10.0.0.2"), 80), Diagnosis.of("BFD session two is down"));
    return feed(new PoolInput.Unusable(up ? Map.of() : reasons));
  }

  @Test
  void slowStartFollowsALostSession() {
    setup.policy = slowly(10);
    start();
    now += 60_000_000_000L;
    assertThat(session(false)).isEqualTo("down2");
    assertThat(session(true)).isEqualTo("up2");
    assertThat(table()).isEqualTo("1:10 2:1 3:10");
    now += 10_000_000_000L;
    feed(new PoolInput.Tick());
    assertThat(table()).isEqualTo("1:1 2:1 3:1");
  }

  /** A session is down when the daemon starts, and up a moment later. */
  @Test
  void aSessionThatBeginsIsNoReturnUnlessItTakesLong() {
    setup.policy = slowly(10);
    start();
    session(false);
    now += 3_000_000_000L;
    assertThat(session(true)).isEqualTo("up2");
    assertThat(table()).isEqualTo("1:1 2:1 3:1");

    start();
    session(false);
    now += 60_000_000_000L;
    assertThat(session(true)).isEqualTo("up2");
    assertThat(table()).isEqualTo("1:10 2:1 3:10");
  }

  @Test
  void slowStartFollowsAReloadWithoutTheCheckThatFailed() {
    setup.policy = slowly(10);
    start();
    down(2);
    setup.checkers = 0;
    assertThat(feed(SampleInputs.reconfigured(setup.service()))).isEqualTo("up2");
    assertThat(table()).isEqualTo("1:10 2:1 3:10");
  }

  @Test
  void slowStartAppliesWhenAWeightRisesFromZeroButNotToOtherChanges() {
    setup.policy = slowly(10);
    start();
    verdict(2, 0, true, false, 3);
    assertThat(table()).isEqualTo("1:1 2:3 3:1");
    verdict(2, 0, true, false, 0);
    assertThat(table()).isEqualTo("1:1 2:0 3:1");
    verdict(2, 0, true, false, 5);
    assertThat(table()).isEqualTo("1:10 2:5 3:10");
  }

  @ParameterizedTest
  @EnumSource(names = {"DRAIN", "MAINTENANCE"})
  void slowStartAppliesAfterADeployment(AdminState state) {
    setup.policy = slowly(10);
    start();
    List<RealServer> servers = new ArrayList<>(setup.service().realServers());
    servers.set(1, servers.get(1).withAdminState(state));
    feed(SampleInputs.reconfigured(setup.service().with(servers)));
    now += 60_000_000_000L;
    feed(SampleInputs.reconfigured(setup.service()));
    up(2);
    assertThat(table()).isEqualTo("1:10 2:1 3:10");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void slowStartAppliesToAnAddedServer(boolean alpha) {
    setup.policy = slowly(10);
    setup.alpha = alpha;
    setup.weights = new int[] {1};
    start();
    up(1);
    now += 1_000_000_000L;
    setup.weights = new int[] {1, 1};
    feed(SampleInputs.reconfigured(setup.service()));
    up(2);
    assertThat(table()).isEqualTo("1:10 2:1");
  }

  @Test
  void theFirstServersOfAnEmptyServiceDoNotStartSlowly() {
    setup.policy = slowly(10);
    setup.weights = new int[] {};
    start();
    setup.weights = new int[] {1, 1};
    feed(SampleInputs.reconfigured(setup.service()));
    assertThat(table()).isEqualTo("1:1 2:1");
  }

  @Test
  void failOpenUsesAllWhenTooFewAreAlive() {
    setup.policy = open(2, 3, false);
    start();
    assertThat(down(1)).isEqualTo("down1");
    assertThat(table()).isEqualTo("2:1 3:1");
    assertThat(pool.failsOpen()).isFalse();
    assertThat(down(2)).isEqualTo("down2 open1<2");
    assertThat(table()).isEqualTo("1:1 2:1 3:1");
    assertThat(pool.failOpenServers()).isEqualTo(pool.servers().subList(0, 2));
    assertThat(up(1)).isEqualTo("up1");
    assertThat(pool.failsOpen()).isTrue();
    assertThat(table()).isEqualTo("1:1 2:1 3:1");
    assertThat(up(2)).isEqualTo("up2 closed3");
    assertThat(table()).isEqualTo("1:1 2:1 3:1");
  }

  @Test
  void failOpenTakesPercentagesAndComesBeforeTheSorryServer() {
    setup.policy = open(34, 34, true);
    setup.sorry = true;
    start();
    down(1);
    assertThat(down(2)).isEqualTo("down2 open1<2");
    assertThat(down(3)).isEqualTo("down3 quorum-0/1");
    assertThat(table()).isEqualTo("1:1 2:1 3:1");
    assertThat(up(3)).isEqualTo("up3 quorum+1/1");
    assertThat(up(1)).isEqualTo("up1 closed2");
    assertThat(table()).isEqualTo("1:1 3:1");
  }

  @Test
  void failOpenSendsNothingToUncheckedServers() {
    setup.policy = open(2, 2, false);
    setup.alpha = true;
    start();
    assertThat(table()).isEmpty();
    down(1);
    down(2);
    assertThat(table()).isEmpty();
    assertThat(down(3)).isEqualTo("down3 open0<2");
    assertThat(table()).isEqualTo("1:1 2:1 3:1");
  }

  @Test
  void aServiceIsUpWithExactlyTheExpectedNumberOfServers() {
    setup.policy = new PoolPolicy(Duration.ZERO, null, 0, List.of(), null, null, 2);
    start();
    assertThat(pool.state()).as("unchecked servers are not too many").isEqualTo(ServiceState.UP);
    up(1);
    up(2);
    up(3);
    assertThat(pool.state()).isEqualTo(ServiceState.DEGRADED);
    down(3);
    assertThat(pool.state()).isEqualTo(ServiceState.UP);
    down(2);
    assertThat(pool.state()).isEqualTo(ServiceState.DEGRADED);
  }
}
