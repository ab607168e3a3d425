package dev.sluice.check.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.WeightReport;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The words of agents and of {@code weight_header}. */
class HaproxyAgentResponseTest {
  private static final List<String> PARTS =
      List.of(
          "up",
          "DOWN",
          "fail",
          "stopped",
          "ready",
          "Drain",
          "maint",
          "weight:",
          "maxconn:",
          "%",
          "%",
          "0",
          "7",
          "50",
          "99999999999999999999",
          "-",
          "+",
          ".",
          "#",
          " ",
          " ",
          "\t",
          ",");

  /** A line with a valid word before any comment, by the manual and without the parser. */
  private static final Pattern MEANINGFUL =
      Pattern.compile(
          "(?is)[ \t,]*([^# \t,][^ \t,]*[ \t,]+)*"
              + "(up|down|fail|stopped|ready|drain|maint|\\d+%|weight:\\d+%?)([ \t,].*)?");

  private static String text(HaproxyAgentResponse answer) {
    return answer.report().isEmpty() ? "nothing" : answer.report().text();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          UP, ready 75%          | 75%      |
          drain 10% stopped #up  | 10% drain down |
          weight:20              | 20       |
          Weight:20%             | 20%      |
          weight:257             | nothing  | weight:257
          weight:                | nothing  | weight:
          99999999999999999999%  | 25600%   |
          maint maxconn:30       | maint    | maxconn:30
          50                     | nothing  | 50
          ٥٠%                    | nothing  | ٥٠%
          """)
  void lines(String line, String meaning, String ignored) {
    HaproxyAgentResponse answer = HaproxyAgentResponse.of(line);
    assertThat(text(answer)).isEqualTo(meaning);
    assertThat(answer.ignored()).isEqualTo(ignored);
  }

  @ParameterizedTest
  @CsvSource({
    "0,0",
    "65535,65535",
    "65536,nothing",
    "-1,nothing",
    "1.5,nothing",
    "'',nothing",
    "40%,40%",
    "drain,drain"
  })
  void headers(String value, String meaning) {
    assertThat(text(HaproxyAgentResponse.ofHeader(value))).isEqualTo(meaning);
  }

  @ParameterizedTest
  @CsvSource({
    "1,1%,1",
    "3,50%,1",
    "100,300%,256",
    "1000,50%,500",
    "1000,150%,1000",
    "2147483647,99%,2126008810"
  })
  void aPercentageNeitherDrainsNorOverflows(int base, String line, int weight) {
    assertThat(HaproxyAgentResponse.of(line).report().servingWeight(base)).isEqualTo(weight);
  }

  static List<Long> seeds() {
    return List.of(1L, 2L, Long.getLong("sluice.seed", 1_000_000));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void randomLinesHaveAnEffectOnlyByAValidWord(long seed) {
    var random = new Random(seed);
    int effective = 0;
    for (int round = 0; round < 10_000; round++) {
      var text = new StringBuilder();
      for (int parts = random.nextInt(8); parts > 0; parts--) {
        text.append(
            random.nextInt(10) == 0
                ? Character.toString(random.nextInt(256))
                : PARTS.get(random.nextInt(PARTS.size())));
      }
      String line = text.toString();
      HaproxyAgentResponse answer = HaproxyAgentResponse.of(line);
      WeightReport report = answer.report();
      if (!report.isEmpty()) {
        effective++;
        assertThat(line).matches(MEANINGFUL);
      } else if (answer.ignored() == null) {
        assertThat(line).doesNotMatch(MEANINGFUL);
      }
      assertThat(report.servingWeight(100)).as(line).isBetween(1, 256);
      assertThat(HaproxyAgentResponse.of(line + " #up 1%")).as(line).isEqualTo(answer);
      assertThat(HaproxyAgentResponse.ofHeader(line).report().servingWeight(100))
          .isBetween(1, 65_535);
    }
    assertThat(effective).isGreaterThan(500);
  }
}
