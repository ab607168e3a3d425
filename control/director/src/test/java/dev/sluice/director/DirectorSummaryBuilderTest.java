package dev.sluice.director;

import static dev.sluice.director.testing.Blocks.SYNC;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.testing.TestDirector;
import org.junit.jupiter.api.Test;

class DirectorSummaryBuilderTest {
  @Test
  void thePeersLearnWhetherAnInstanceReceivesOnlyCopies() {
    TestDirector director = TestDirector.of(SYNC + instance(100) + service());
    assertThat(director.told().routers().getFirst().onlyCopies()).isFalse();
    director.receiveOnlyCopies(true);
    assertThat(director.told().routers().getFirst().onlyCopies()).isTrue();
    director.receiveOnlyCopies(false);
    assertThat(director.told().routers().getFirst().onlyCopies()).isFalse();
  }
}
