package dev.sluice.daemon.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.lvs.DataPlane.Counters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The kernel's rates (docs/development/ipvs.md#rates), row by row. */
@Tag("golden")
class RateEstimatorGoldenTest {
  private static List<String> recording() throws IOException {
    // Another folder than the repository's need not have it.
    String other = System.getProperty("sluice.recordings");
    Path file = Path.of(other == null ? "../../testdata/recordings" : other, "ipvs/estimator.tsv");
    Assumptions.assumeTrue(other == null || Files.exists(file), () -> "there is no " + file);
    return Files.readAllLines(file);
  }

  @ParameterizedTest
  @ValueSource(strings = {"6.1", "7.3"})
  void everyRow(String kernel) throws IOException {
    var estimator = new RateEstimator();
    var shown = new ArrayList<IpvsTable.Statistics>();
    var expected = new ArrayList<IpvsTable.Statistics>();
    for (String line : recording()) {
      String[] words = line.split("\t", -1);
      if (!words[0].equals(kernel)) {
        continue;
      }
      long[] n = Arrays.stream(words, 2, 12).mapToLong(Long::parseLong).toArray();
      var counters = new Counters(n[0], n[1], n[2], n[3], n[4]);
      if (!expected.isEmpty()) {
        estimator.tick(counters);
      }
      shown.add(estimator.statistics(counters));
      expected.add(
          new IpvsTable.Statistics(n[0], n[1], n[2], n[3], n[4], n[5], n[6], n[7], n[8], n[9]));
    }
    assertThat(expected).isNotEmpty();
    assertThat(shown).isEqualTo(expected);
  }

  @Test
  void zeroCountsFromHere() {
    var estimator = new RateEstimator();
    var before = new Counters(10, 20, 30, 40, 50);
    estimator.tick(before);
    estimator.zero(before);
    assertThat(estimator.statistics(before)).isEqualTo(IpvsTable.Statistics.ZERO);
    assertThat(estimator.statistics(new Counters(11, 22, 33, 44, 55)))
        .isEqualTo(new IpvsTable.Statistics(1, 2, 3, 4, 5, 0, 0, 0, 0, 0));
  }
}
