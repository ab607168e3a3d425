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
  void nothingIsAcceptedBeforeItsLookup() {
    NeighbourInterfaces unknown = NeighbourInterfaces.unknown(0);
    assertThat(unknown.accepts(2)).isFalse();
    assertThat(unknown.isStale(2, 0)).isTrue();
  }

  @Test
  void anotherInterfaceIsAskedAboutOnceASecond() {
    NeighbourInterfaces known = new NeighbourInterfaces(Set.of(2, 3), 0);
    assertThat(known.accepts(2)).isTrue();
    assertThat(known.accepts(4)).isFalse();
    assertThat(known.isStale(2, seconds(100)))
        .as("the neighbour speaks from where it was")
        .isFalse();
    assertThat(known.isStale(4, seconds(1) - 1)).isFalse();
    assertThat(known.isStale(4, seconds(1))).isTrue();
  }

  @Test
  void whoIsOnNoLinkMayGetOne() {
    NeighbourInterfaces known = new NeighbourInterfaces(Set.of(), 0);
    assertThat(known.accepts(4)).isTrue();
    assertThat(known.isStale(4, seconds(59))).isFalse();
    assertThat(known.isStale(4, seconds(60))).isTrue();
  }
}
