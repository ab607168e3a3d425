package dev.sluice.daemon.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.director.testing.CountingPlane;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Only the counters of used services are read, and the rates are the same as with all. */
class RateEstimatorTableTest {
  private static final int SERVICES = 20;

  @Test
  void ratesAreThoseOfOneEstimatorEach() {
    var random = new Random(11);
    var plane = new CountingPlane(SERVICES, RateEstimator.PERIOD_SECONDS);
    // After a takeover the earlier counts are in no rate.
    plane.count(3, 1_000_000);
    var estimators = new RateEstimatorTable();
    List<RateEstimator> each = new ArrayList<>();
    for (int i = 0; i < SERVICES; i++) {
      each.add(new RateEstimator());
    }
    for (int second = 1; second <= 300; second++) {
      if (second < 250) {
        plane.count(random.nextInt(SERVICES / 2), random.nextInt(500));
      }
      plane.tick();
      estimators.tick(plane);
      if (second == 2) {
        for (int i = 0; i < SERVICES; i++) {
          each.get(i).initialize(plane.totals(i));
        }
      }
      for (int i = 0; i < SERVICES; i++) {
        if (second % 2 == 0) {
          each.get(i).tick(plane.totals(i));
        }
        IpvsTable.Statistics shown =
            estimators.serviceStatistics(CountingPlane.key(i), plane.totals(i));
        assertThat(shown).isEqualTo(each.get(i).statistics(plane.totals(i)));
        assertThat(
                estimators.serverStatistics(
                    CountingPlane.key(i), CountingPlane.REAL, plane.totals(i)))
            .isEqualTo(shown);
      }
    }
    assertThat(plane.asked).isNotEmpty().allMatch(key -> key.port() < SERVICES / 2);
  }
}
