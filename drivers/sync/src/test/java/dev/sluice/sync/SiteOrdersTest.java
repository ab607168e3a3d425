package dev.sluice.sync;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** All directors come to the same order, whoever tells whom. */
class SiteOrdersTest {
  private final SiteOrders drained = SiteOrders.NONE.with("north", true, 1000);

  @Test
  void aDirectorThatWasAwayDoesNotBringAnOldOrderBack() {
    SiteOrders back = drained.with("north", false, 2000);
    assertThat(back.merged(drained)).isEqualTo(back).isEqualTo(drained.merged(back));
    assertThat(back.drained("north")).isFalse();
  }

  @Test
  void anOrderCountsThoughTheClockIsBehind() {
    assertThat(drained.merged(drained.with("north", false, 5)).drained("north")).isFalse();
  }

  @Test
  void ofTwoAtOnceTheSiteServes() {
    SiteOrders back = SiteOrders.NONE.with("north", false, 1000);
    assertThat(back.merged(drained)).isEqualTo(back).isEqualTo(drained.merged(back));
  }
}
