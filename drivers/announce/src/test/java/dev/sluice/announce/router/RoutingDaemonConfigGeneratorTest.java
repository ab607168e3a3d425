package dev.sluice.announce.router;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.router.RoutingDaemonConfigGenerator.Prepending;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The marks by which distant routers tell the route classes apart. */
class RoutingDaemonConfigGeneratorTest {
  private static final Prepending TWO_HOPS = new Prepending(65010, 2);

  @Test
  void eachClassHasALongerPathThanTheOneBefore() {
    assertThat(
            RoutingDaemonConfigGenerator.bird(TWO_HOPS)
                .lines()
                .filter(line -> line.contains("bgp_med"))
                .map(RoutingDaemonConfigGeneratorTest::hops))
        .containsExactly(0L, 2L, 4L, 6L);
    assertThat(
            RoutingDaemonConfigGenerator.frr(65010, TWO_HOPS)
                .lines()
                .filter(line -> line.contains("as-path prepend"))
                .map(RoutingDaemonConfigGeneratorTest::hops))
        .containsExactly(2L, 4L, 6L);
  }

  @Test
  void withoutPrependingOnlyCommunitiesMarkTheClasses() {
    assertThat(RoutingDaemonConfigGenerator.bird(Prepending.NONE))
        .doesNotContain("prepend")
        .containsSubsequence("(65534, 8100)", "(65534, 8200)", "(65534, 8300)");
    assertThat(RoutingDaemonConfigGenerator.frr(65010, Prepending.NONE))
        .doesNotContain("prepend")
        .containsSubsequence(
            "65534:8100\n", "65534:8200 graceful-shutdown", "65534:8300 graceful-shutdown");
  }

  private static long hops(String line) {
    return Pattern.compile("65010").matcher(line).results().count();
  }
}
