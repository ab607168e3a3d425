package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The alert rules of the package. */
@ExtendWith(Admission.class)
@Tag("rest")
class MonitoringTest {
  private static final Path MONITORING = Path.of("../..", "packaging", "monitoring");

  /** Seconds between two points of a generated series. */
  private static final int STEP = 5;

  /** The second at which a generated series changes. */
  private static final int CHANGE = 120;

  private static final int END = CHANGE + 240;

  @BeforeAll
  static void tools() {
    Requirements.tool("promtool", "prometheus");
  }

  @Test
  void eachAlertFiresWhenItShouldAndOnlyThen(@TempDir Path folder) throws IOException {
    Files.copy(MONITORING.resolve("alerts.yml"), folder.resolve("alerts.yml"));
    Path played = folder.resolve("alerts-test.yml");
    try (var text = Objects.requireNonNull(getClass().getResourceAsStream("alerts-test.yml"))) {
      Files.copy(text, played);
    }
    for (List<String> words :
        List.of(
            List.of("promtool", "check", "rules", folder.resolve("alerts.yml").toString()),
            List.of("promtool", "test", "rules", played.toString()))) {
      ExternalCommand.Result result = ExternalCommand.run(words, "", Lab.AWAIT_TIMEOUT);
      assertThat(result.status()).as(result.out() + result.err()).isZero();
    }
  }

  /**
   * Every pair of phases is a job. The move takes 5 s, and one director's values are 15 s old when
   * they are scraped, as those of a textfile can be.
   */
  @Test
  void aSwitchoverDoesNotPageWhateverThePhaseOfTheScrapes(@TempDir Path folder) throws IOException {
    List<String> series = new ArrayList<>();
    int late = CHANGE + STEP + 15;
    for (int interval : List.of(15, 30, 45, 60)) {
      series.addAll(pairs("gap" + interval, interval, t -> t < CHANGE, t -> t >= late));
      series.addAll(pairs("overlap" + interval, interval, t -> t < late, t -> t >= CHANGE));
    }
    // Both alerts were pending, and neither fired.
    play(
        folder,
        STEP,
        series,
        "count(group by (alertname, alertstate) (max_over_time(ALERTS[1h])))",
        END,
        2);
  }

  /** The times that docs/how-to/monitoring.md promises. */
  @ParameterizedTest
  @CsvSource({"15, 15, 120", "60, 15, 165", "60, 60, 240"})
  void anOutageAndASplitPageInTime(int interval, int evaluation, int within, @TempDir Path folder)
      throws IOException {
    List<String> series = new ArrayList<>();
    series.addAll(pairs("outage", interval, t -> t <= CHANGE, _ -> false));
    series.addAll(pairs("split", interval, _ -> true, t -> t > CHANGE));
    play(
        folder,
        evaluation,
        series,
        "count(ALERTS{severity='critical', alertstate='firing'})",
        CHANGE + within,
        series.size() / 2);
  }

  /** Two series for each pair of phases; the predicates say when a director reports MASTER. */
  private static List<String> pairs(String name, int interval, IntPredicate lb1, IntPredicate lb2) {
    List<String> series = new ArrayList<>();
    for (int first = 0; first < interval; first += STEP) {
      for (int second = 0; second < interval; second += STEP) {
        String job = name + "-" + first + "-" + second;
        series.add(scraped(job, "lb1", interval, first, lb1));
        series.add(scraped(job, "lb2", interval, second, lb2));
      }
    }
    return series;
  }

  private static String scraped(
      String job, String director, int interval, int phase, IntPredicate master) {
    List<String> values = new ArrayList<>();
    for (int t = 0; t <= END; t += STEP) {
      values.add(t > 0 && t % interval != phase ? "_" : master.test(t) ? "1" : "0");
    }
    return """
    {series: 'sluice_vrrp_state{job="%s", instance="%s", exported_instance="web", state="MASTER"}', \
    values: '%s'}\
    """
        .formatted(job, director, String.join(" ", values));
  }

  private static void play(
      Path folder, int evaluation, List<String> series, String query, int second, int expected)
      throws IOException {
    Files.copy(MONITORING.resolve("alerts.yml"), folder.resolve("alerts.yml"));
    Path test =
        Files.writeString(
            folder.resolve("test.yml"),
            """
            rule_files: [alerts.yml]
            evaluation_interval: %ds
            tests:
              - interval: %ds
                input_series: [%s]
                promql_expr_test:
                  - {expr: "%s", eval_time: %ds, exp_samples: [{labels: '{}', value: %d}]}
            """
                .formatted(evaluation, STEP, String.join(", ", series), query, second, expected));
    ExternalCommand.Result result =
        ExternalCommand.run(
            List.of("promtool", "test", "rules", test.toString()), "", Lab.AWAIT_TIMEOUT);
    assertThat(result.status()).as(result.out() + result.err()).isZero();
  }

  /** A misspelled metric makes an alert that never fires. */
  @Test
  void theAlertsUseDocumentedMetrics() throws IOException {
    String page = Files.readString(Path.of("../..", "docs", "reference", "metrics.md"));
    assertThat(
            Pattern.compile("sluice_([a-z_]+)")
                .matcher(Files.readString(MONITORING.resolve("alerts.yml")))
                .results())
        .isNotEmpty()
        .allSatisfy(metric -> assertThat(page).containsPattern("`" + metric.group(1) + "[`{]"));
  }
}
