package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.invariant.Excuse;
import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.invariant.Findings.Landmark;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A server dies under {@code redispatch}, with checks that take seconds for their verdict. */
class RedispatchStoriesTest {
  @ParameterizedTest
  @CsvSource({
    "CONNECTION_SYNC, SLOPPY_TCP, false",
    "NAT, IPV6, false",
    "NAT, SLOPPY_TCP, false",
    "NAT, SLOPPY_TCP, true",
    "FULL_NAT, CONNECTION_SYNC, true",
    "NAT, PERSISTENCE, true"
  })
  void noNewClientFails(Option one, Option another, boolean refuses) {
    Fault death = Fault.of(Fault.Kind.SERVER_DIES, 0, 1, 10, 18);
    Layout layout = Layout.of(Layout.Kind.VRRP, 2, Option.REDISPATCH, Option.RETRIES, one, another);
    Findings findings =
        Stories.assertHolds(Story.of(1, layout, refuses ? death.refusing() : death));
    assertThat(findings.count(Excuse.CHECKS_PENDING)).isZero();
    assertThat(findings.count(Landmark.SERVER_PAUSED)).isPositive();
    assertThat(findings.count(Landmark.CONNECTION_REDISPATCHED)).isPositive();
  }
}
