package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PhraseTest {
  @ParameterizedTest
  @CsvSource({
    "0 failed, 0 failed, true",
    "10 failed, 0 failed, false",
    "10 failed and 0 failed, 0 failed, true",
    "via 10.0.0.10, via 10.0.0.1, false",
    "via 10.0.0.1:80, via 10.0.0.1, true",
    "via 10.0.0.1., via 10.0.0.1, true",
    "load 1.5, load 1, false",
    "2.5 s, 5 s, false",
    "sluice 0.1, sluice 0., true"
  })
  void numbersAreWhole(String text, String phrase, boolean found) {
    assertThat(PhraseMatcher.isIn(text, phrase)).isEqualTo(found);
  }
}
