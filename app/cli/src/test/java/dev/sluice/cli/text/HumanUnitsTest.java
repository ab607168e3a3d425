package dev.sluice.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The quick ways say what the JDK's say. */
class HumanUnitsTest {
  @Test
  void aMomentIsRead() {
    var random = new Random(1);
    for (int i = 0; i < 10_000; i++) {
      Instant then = Instant.ofEpochMilli(random.nextLong(4_000_000_000_000L));
      then = i % 3 == 0 ? Instant.ofEpochSecond(then.getEpochSecond()) : then;
      assertThat(HumanUnits.parseInstant(then.toString())).isEqualTo(then);
    }
    assertThat(HumanUnits.parseInstant("2026-11-23T20:31:02.114555Z"))
        .isEqualTo(Instant.parse("2026-11-23T20:31:02.114555Z"));
  }

  @Test
  void whatIsNoMomentIsUnknown() {
    Instant now = Instant.parse("2026-11-23T20:31:02Z");
    assertThat(HumanUnits.since("2026-11-23T20:30:02.500Z", now)).isEqualTo("59s");
    for (String text : List.of("", "yesterday", "2026-13-23T20:30:02Z", "2026-1x-23T20:30:02Z")) {
      assertThat(HumanUnits.since(text, now)).isEmpty();
    }
  }

  @Test
  void millisecondsAreRoundedAsByFormat() {
    for (int micros = 0; micros < 100_000; micros++) {
      double millis = micros / 1e3;
      assertThat(HumanUnits.millis(millis))
          .isEqualTo(String.format(Locale.ROOT, "%.1f ms", millis));
    }
    assertThat(HumanUnits.millis(123_456.789)).isEqualTo("123456.8 ms");
    assertThat(HumanUnits.millis(0.04999)).isEqualTo("0.0 ms");
  }
}
