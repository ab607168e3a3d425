package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.invariant.Excuse;
import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.search.Simulator.Detail;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A firewall drops IP protocol 112 from the start, and only the copies of adverts arrive. */
class FilteredProtocolStoriesTest {
  private static final Fault FILTER =
      Fault.of(Kind.PROTOCOL_FILTERED, 1, 0, Double.POSITIVE_INFINITY);

  @ParameterizedTest
  @EnumSource(names = {"POWER_CUT", "STOP", "SWITCHOVER"})
  void thereIsNeverASecondMaster(Kind event) {
    Layout pair = Layout.of(Layout.Kind.VRRP, 2, Option.CONNECTION_SYNC);
    Findings findings = Stories.assertHolds(Story.of(1, pair, FILTER, Fault.of(event, 0, 12, 22)));
    assertThat(findings.count(Excuse.TWO_MASTERS)).isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"NO_RECORDS", "VIRTUAL_MAC"})
  void withoutCopiesTheJudgeAcceptsNoExcuse(Option obstacle) {
    Layout pair = Layout.of(Layout.Kind.VRRP, 2, Option.CONNECTION_SYNC, obstacle);
    assertThat(new Simulator().play(Story.of(1, pair, FILTER), Detail.NOTHING).violation())
        .isNotNull();
  }
}
