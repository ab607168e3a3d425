package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Test;

class NanoTimeFormatterTest {
  @Test
  void momentsAreWrittenInMilliseconds() {
    NanoTimeFormatter times = NanoTimeFormatter.now();
    var random = new Random(5);
    String before = "";
    long nanos = System.nanoTime();
    for (int i = 0; i < 2000; i++) {
      nanos += random.nextInt(40_000_000);
      String text = times.iso(nanos);
      assertThat(text).matches("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d{3})?Z");
      Instant written = Instant.parse(text);
      if (!before.isEmpty()) {
        assertThat(written).isBetween(Instant.parse(before), Instant.parse(before).plusMillis(41));
      }
      before = text;
    }
  }
}
