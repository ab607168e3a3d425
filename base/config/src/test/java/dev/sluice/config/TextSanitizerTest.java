package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Words of others, fit to be shown. */
final class TextSanitizerTest {
  @Test
  void aLineHasNothingThatMovesOrHides() {
    assertThat(TextSanitizer.line("a\u001b[2J\r\nb\tc\u009bd\u202ee\u2028f\ud800g\u007f"))
        .isEqualTo("a?[2J??b c?d?e?f?g?");
    String whole = "Grüße, 世界 🙂 – ok";
    assertThat(TextSanitizer.line(whole)).isSameAs(whole);
  }

  @Test
  void linesKeepTheirEnds() {
    assertThat(TextSanitizer.lines("a\r\nb\u0007\n")).isEqualTo("a\nb?\n");
  }
}
