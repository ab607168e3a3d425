package dev.sluice.lvs.pool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.WeightReport;
import dev.sluice.config.model.check.WeightReport.Mode;
import dev.sluice.config.model.check.WeightReport.Weight;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the reports of agents do to a pool. */
class ReportedWeightRuleTest extends PoolFixture {
  private static final WeightReport READY = new WeightReport(null, Mode.READY, false);
  private static final WeightReport DRAIN = new WeightReport(null, Mode.DRAIN, null);
  private static final WeightReport MAINT = new WeightReport(null, Mode.MAINT, null);
  private static final WeightReport DOWN = new WeightReport(null, null, true);
  private static final List<WeightReport> REPORTS =
      List.of(WeightReport.NONE, READY, DRAIN, MAINT, DOWN, percent(0), percent(1), percent(300));

  @BeforeEach
  void withAgents() {
    setup.agents = true;
    setup.weights = new int[] {10, 10, 10};
  }

  private static WeightReport percent(int value) {
    return new WeightReport(new Weight(value, true), null, null);
  }

  private static RealKey key(int real) {
    return new RealKey(ip("10.0.0." + real), 80);
  }

  private PoolInput report(int real, WeightReport report) {
    return new PoolInput.CheckUpdate(
        key(real),
        setup.checkers,
        AGENT,
        true,
        true,
        false,
        null,
        "",
        Long.MAX_VALUE,
        ServerCheckState.NEVER,
        false,
        report);
  }

  private String says(int real, WeightReport report) {
    return feed(report(real, report));
  }

  private VirtualServer changed(VirtualServer service, int real, UnaryOperator<RealServer> change) {
    var reals = new ArrayList<>(service.realServers());
    reals.set(real - 1, change.apply(reals.get(real - 1)));
    return service.with(reals);
  }

  private void override(int real, UnaryOperator<RealServer> change) {
    feed(SampleInputs.reconfigured(changed(setup.service(), real, change)));
  }

  private String source(int real) {
    return String.valueOf(pool.status().reals().get(real - 1).weightSource());
  }

  @Test
  void aDrainedServerKeepsItsConnectionsEvenIfItsCheckFails() {
    start();
    assertThat(says(1, percent(50))).isEqualTo("w1=5");
    assertThat(says(2, DRAIN)).isEqualTo("w2=0");
    assertThat(states()).isEqualTo("up unchecked draining unchecked");
    assertThat(source(1)).isEqualTo("AGENT_CHECK 10.0.0.8:5555 reported '50%'");
    assertThat(down(2)).isEqualTo("down2");
    assertThat(table()).isEqualTo("1:5 2:0 3:10");
    assertThat(pool.desiredService().reals().get(1).exclusion()).isEqualTo(Exclusion.DRAINED);
    assertThat(pool.retainedServers()).containsEntry(key(2), false);
    says(2, READY);
    assertThat(table()).isEqualTo("1:5 3:10");
  }

  @Test
  void aServerThatFailsAfterDownOrWeightZeroIsLost() {
    for (WeightReport last : List.of(DOWN, percent(0))) {
      setup.inhibit = false;
      start();
      says(2, last);
      assertThat(pool.desiredService().reals().get(1).exclusion()).isEqualTo(Exclusion.DRAINED);
      down(2);
      assertThat(table()).isEqualTo("1:10 3:10");
      up(2);
      assertThat(table()).isEqualTo("1:10 2:0 3:10");
      setup.inhibit = true;
      start();
      says(2, last);
      down(2);
      assertThat(pool.desiredService().reals().get(1).exclusion().isDrained()).isFalse();
    }
  }

  @Test
  void thoseWithTheMildestAnswerServeWhenAllHaveWithdrawn() {
    start();
    says(1, DRAIN);
    says(2, DOWN);
    assertThat(says(3, DRAIN)).isEqualTo("w1=10");
    assertThat(table()).isEqualTo("1:10 2:0 3:10");
    assertThat(source(3)).endsWith("reported 'drain', but no other server can take its clients");
    down(1);
    down(3);
    assertThat(table()).isEqualTo("1:0 2:10 3:0");
    says(1, READY);
    assertThat(up(1)).isEqualTo("up1 w2=0");
  }

  @Test
  void anOperatorWins() {
    start();
    says(1, DRAIN);
    override(1, real -> real.overridden(10));
    assertThat(table()).isEqualTo("1:10 2:10 3:10");
    assertThat(source(1)).startsWith("an operator's override").endsWith("which is ignored");
    override(1, real -> real);
    assertThat(table()).isEqualTo("1:0 2:10 3:10");
    says(1, new WeightReport(new Weight(20, false), Mode.READY, false));
    override(1, real -> real.withAdminState(AdminState.DRAIN));
    assertThat(table()).isEqualTo("1:0 2:10 3:10");
    assertThat(pool.status().reals().getFirst().weightSource()).isNull();
  }

  @Test
  void aReloadThatRemovesTheAgentEndsItsDrain() {
    start();
    says(1, DRAIN);
    setup.agents = false;
    assertThat(feed(SampleInputs.reconfigured(setup.service()))).isEqualTo("w1=10");
    assertThat(table()).isEqualTo("1:10 2:10 3:10");
  }

  @Test
  void aSilentAgentIsNotAwaited() {
    start();
    assertThat(pool.presumedServers()).hasSize(3);
    List.of(1, 2, 3).forEach(this::up);
    assertThat(pool.presumedServers()).isEmpty();
    assertThat(pool.hasProvenServer()).isTrue();
    assertThat(pool.hasUnverified(now)).isFalse();
    override(1, real -> real.withAdminState(AdminState.MAINTENANCE));
    override(1, real -> real);
    assertThat(pool.serversOnProbation()).containsExactly(key(1));
    up(1);
    assertThat(table()).isEqualTo("1:10 2:10 3:10");
  }

  @Test
  void anAgentReportDoesNotMarkAServerUp() {
    setup.alpha = true;
    start();
    says(1, READY);
    assertThat(table()).isEmpty();
    setup.alpha = false;
    setup.checkers = 0;
    start();
    says(1, READY);
    assertThat(states()).isEqualTo("up unchecked unchecked unchecked");
  }

  /**
   * Random pools, verdicts and reports. One pool gets all of them, one only the verdicts, and one
   * only the last report of each server, in another order.
   */
  @Test
  void reportsNeverTakeTheLastServerAndDirectorsAgree() {
    long drawn = Long.getLong("sluice.seed", 1_000_000);
    LongStream.concat(LongStream.range(0, 500), LongStream.range(drawn, drawn + 50))
        .forEach(this::play);
  }

  private void play(long seed) {
    var random = new Random(seed);
    VirtualServer service = randomService(random);
    int servers = service.realServers().size();
    pool = after(ServicePool.of(service, 0), new PoolInput.Started(false));
    ServicePool unreported = pool;
    List<PoolInput> reports = new ArrayList<>(Collections.nCopies(servers, new PoolInput.Tick()));
    for (int step = 0; step < 30; step++) {
      int real = 1 + random.nextInt(servers);
      if (random.nextInt(3) == 0) {
        PoolInput verdict =
            SampleInputs.verdict(
                key(real), 0, checker(0, setup.alpha), true, random.nextBoolean(), false, null, "");
        feed(verdict);
        unreported = after(unreported, verdict);
      } else {
        reports.set(real - 1, report(real, REPORTS.get(random.nextInt(REPORTS.size()))));
        assertThat(feed(reports.get(real - 1)))
            .as("seed %d", seed)
            .doesNotContain("up", "down", "quorum", "sorry");
      }
      String where = "seed " + seed + ", step " + step + ": " + table();
      assertThat(serves(pool)).as(where).isEqualTo(serves(unreported));
      assertThat(pool.state()).as(where).isEqualTo(unreported.state());
      for (int i = 0; i < servers; i++) {
        PoolStatus.Real is = pool.status().reals().get(i);
        PoolStatus.Real was = unreported.status().reals().get(i);
        RealServer config = service.realServers().get(i);
        assertThat(is.alive()).as(where).isEqualTo(was.alive());
        assertThat(is.weight() > 0 && !is.alive() && !pool.failsOpen()).as(where).isFalse();
        if (config.admin() != null || config.replacedWeight() != null || config.weight() == 0) {
          assertThat(is.effectiveWeight()).as(where).isEqualTo(was.effectiveWeight());
        }
      }
      List<PoolInput> shuffled = new ArrayList<>(reports);
      Collections.shuffle(shuffled, random);
      ServicePool peer = unreported;
      for (PoolInput input : shuffled) {
        peer = after(peer, input);
      }
      assertThat(peer.desiredService()).as(where).isEqualTo(pool.desiredService());
    }
  }

  private VirtualServer randomService(Random random) {
    setup.weights = random.ints(1 + random.nextInt(4), 0, 4).toArray();
    setup.quorum = 1 + random.nextInt(3);
    setup.hysteresis = random.nextInt(setup.quorum);
    setup.sorry = random.nextBoolean();
    setup.alpha = random.nextBoolean();
    setup.inhibit = random.nextBoolean();
    var one = new PoolPolicy.Share(1, false);
    setup.policy =
        switch (random.nextInt(4)) {
          case 0 ->
              new PoolPolicy(
                  Duration.ZERO, new PoolPolicy.FailOpen(one, one), 0, List.of(), null, null);
          case 1 ->
              new PoolPolicy(
                  Duration.ZERO,
                  null,
                  0,
                  List.of(),
                  new Site.Tiers(List.of(new Net(ip("10.0.0.2"), 31)), one, one),
                  null);
          default -> null;
        };
    return switch (random.nextInt(4)) {
      case 0 -> changed(setup.service(), 1, real -> real.withAdminState(AdminState.DRAIN));
      case 1 -> changed(setup.service(), 1, real -> real.overridden(random.nextInt(3)));
      default -> setup.service();
    };
  }

  private ServicePool after(ServicePool before, PoolInput input) {
    return before.on(input, now).pool();
  }

  /** Whether a real server gets new clients. */
  private static boolean serves(ServicePool of) {
    List<ServiceTable.Real> table = of.desiredService().reals();
    return table.stream().anyMatch(real -> real.weight() > 0 && !real.key().equals(key(9)));
  }
}
