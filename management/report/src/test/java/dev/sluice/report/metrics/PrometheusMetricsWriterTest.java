package dev.sluice.report.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PrometheusMetricsWriterTest {
  private interface Writing {
    void write(PrometheusTextEncoder out) throws IOException;
  }

  private static String text(Writing writing) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var text = new BufferedUtf8Writer(bytes);
    writing.write(new PrometheusTextEncoder(text));
    text.flush();
    return bytes.toString(StandardCharsets.UTF_8);
  }

  @Test
  void familiesAreWrittenOnceWithAllTheirSamples() throws Exception {
    assertThat(
            text(out -> {
              out.family("a_total", PrometheusTextEncoder.Type.COUNTER, "First.")
                  .add(1, "x", "1")
                  .add(12345678901234L, "x", "2", "y", "\"\\\n");
              out.family("none", PrometheusTextEncoder.Type.GAUGE, "Nobody has it.");
              out.family("b", PrometheusTextEncoder.Type.GAUGE, "Second.").add(0.25);
            }))
        .isEqualTo(
            """
            # HELP a_total First.
            # TYPE a_total counter
            a_total{x="1"} 1
            a_total{x="2",y="\\"\\\\\\n"} 12345678901234
            # HELP b Second.
            # TYPE b gauge
            b 0.25
            """);
  }

  @Test
  void numbersAreWrittenAsJavaWritesThem() {
    byte[] line = new byte[40];
    for (double value : new double[] {0, -0.0, 1, 12.5, 3.27e-4, 0.1 + 0.2, 1e15, -7, 123456.789}) {
      int end = PrometheusTextEncoder.number(value, line, 5);
      assertThat(new String(line, 5, end - 5, StandardCharsets.US_ASCII))
          .isEqualTo(PrometheusTextEncoder.number(value));
    }
  }

  /** More rows than one piece holds, labels that begin alike, and numbers of every size. */
  @Test
  void aColumnOfRowsIsAFamily() throws Exception {
    List<String> expected = new ArrayList<>(List.of("# HELP c C.", "# TYPE c gauge"));
    try (Arena arena = Arena.ofConfined()) {
      var rows = new MetricSampleTable(arena, 3);
      for (int i = 0; i < 5000; i++) {
        String service = "10.0.0." + i / 10 + ":80";
        String real = "r" + "x".repeat(i % 700);
        long value = i == 7 ? Long.MAX_VALUE : i == 8 ? Long.MIN_VALUE : (long) i * i * i;
        rows.add(PrometheusLabelBuffer.of("service", service, "real", real), i, value, -1);
        expected.add("c{service=\"" + service + "\",real=\"" + real + "\"} " + value);
      }
      assertThat(
              text(out -> out.family("c", PrometheusTextEncoder.Type.GAUGE, "C.").add(rows, 1))
                  .lines())
          .containsExactlyElementsOf(expected);
    }
  }
}
