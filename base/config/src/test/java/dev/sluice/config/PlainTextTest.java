package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Words of others, fit to be shown. */
final class PlainTextTest {
  @Test
  void aLineHasNothingThatMovesOrHides() {
    assertThat(PlainText.line("a\u001b[2J\r\nb\tc\u009bd\u202ee\u2028f\ud800g\u007f"))
        .isEqualTo("a?[2J??b c?d?e?f?g?");
    String whole = "Grüße, 世界 🙂 – ok";
    assertThat(PlainText.line(whole)).isSameAs(whole);
  }

  @Test
  void linesKeepTheirEnds() {
    assertThat(PlainText.lines("a\r\nb\u0007\n")).isEqualTo("a\nb?\n");
  }
}
