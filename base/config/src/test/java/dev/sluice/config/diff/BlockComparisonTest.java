package dev.sluice.config.diff;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BlockComparisonTest {
  private record Line(int number) {}

  /** All lines of an allow list have the same name. Quadratic memory would need 20 GB here. */
  @Test
  void aLongListOfLinesWithOneNameFitsIntoMemory() {
    List<Line> lines = IntStream.range(0, 200_000).mapToObj(Line::new).toList();
    assertThat(BlockDifference.summarize(BlockComparison.between(lines.subList(0, 10), lines)))
        .isEqualTo("a line added in 199990 places");
  }
}
