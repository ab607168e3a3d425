package dev.sluice.bfd.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** B-28: when it is looked again where a neighbour is. */
class NeighbourInterfacesTest {
  private static long seconds(long number) {
    return TimeUnit.SECONDS.toNanos(number);
  }

  @Test
  void nothingIsTakenBeforeItWasLookedFor() {
    NeighbourInterfaces unknown = NeighbourInterfaces.unknown(0);
    assertThat(unknown.mayBe(2)).isFalse();
    assertThat(unknown.old(2, 0)).isTrue();
  }

  @Test
  void anotherInterfaceIsAskedAboutOnceASecond() {
    NeighbourInterfaces known = new NeighbourInterfaces(Set.of(2, 3), 0);
    assertThat(known.mayBe(2)).isTrue();
    assertThat(known.mayBe(4)).isFalse();
    assertThat(known.old(2, seconds(100))).as("the neighbour speaks from where it was").isFalse();
    assertThat(known.old(4, seconds(1) - 1)).isFalse();
    assertThat(known.old(4, seconds(1))).isTrue();
  }

  @Test
  void whoIsOnNoLinkMayGetOne() {
    NeighbourInterfaces known = new NeighbourInterfaces(Set.of(), 0);
    assertThat(known.mayBe(4)).isTrue();
    assertThat(known.old(4, seconds(59))).isFalse();
    assertThat(known.old(4, seconds(60))).isTrue();
  }
}
