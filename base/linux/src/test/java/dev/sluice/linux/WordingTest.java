package dev.sluice.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class WordingTest {
  @Test
  void onlyOneIsSingular() {
    assertThat(Wording.count(0, "server")).isEqualTo("0 servers");
    assertThat(Wording.count(1, "server")).isEqualTo("1 server");
    assertThat(Wording.count(10_000, "server")).isEqualTo("10000 servers");
    assertThat(Wording.count(1, "try is", "tries are")).isEqualTo("1 try is");
    assertThat(Wording.count(2, "try is", "tries are")).isEqualTo("2 tries are");
  }

  @Test
  void aListIsShortenedOnlyAboveItsLimit() {
    assertThat(Wording.abbreviate(List.of(), 2)).isEmpty();
    assertThat(Wording.abbreviate(List.of("a"), 2)).isEqualTo("a");
    assertThat(Wording.abbreviate(List.of("a", "b"), 2)).isEqualTo("a, b");
    assertThat(Wording.abbreviate(List.of("a", "b", "c"), 2)).isEqualTo("a, b and 1 more");
    assertThat(Wording.abbreviate(List.of(1, 2, 3), 1, n -> "#" + n)).isEqualTo("#1 and 2 more");
  }
}
