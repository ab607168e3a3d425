package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The alert rules of the package. */
class MonitoringTest {
  private static final Path MONITORING = Path.of("../..", "packaging", "monitoring");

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
      Command.Result result = Command.run(words, "", Lab.PATIENCE);
      assertThat(result.status()).as(result.out() + result.err()).isZero();
    }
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
