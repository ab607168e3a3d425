package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/** The manual's page on the configuration is what the tables say; a flag writes it again. */
final class ConfigurationPageTest {
  @Test
  void thePageIsCurrent() throws IOException {
    String root = System.getProperty("sluice.root");
    Assumptions.assumeTrue(root != null, "sluice.root is not set");
    Path page = Path.of(root, "docs/reference/configuration.md");
    if (Boolean.getBoolean("sluice.golden.update")) {
      Files.createDirectories(page.getParent());
      Files.writeString(page, KeywordDocs.markdown(), StandardCharsets.UTF_8);
    }
    assertThat(Files.readString(page, StandardCharsets.UTF_8))
        .as("run the test with -Dsluice.golden.update=true")
        .isEqualTo(KeywordDocs.markdown());
  }

  @Test
  void whatChecksShareIsListedOnceAndWhatDiffersStays() {
    String page = KeywordDocs.markdown();
    assertThat(section(page, "Common check keywords")).contains("| `bindto` |", "| `retry` |");
    assertThat(page).containsOnlyOnce("| `bindto` |");
    assertThat(section(page, "TCP_CHECK"))
        .contains("Takes all", "`half_open`")
        .doesNotContain("`connect_port`");
    assertThat(section(page, "DNS_CHECK")).contains("| `retry` | 0..2147483647 | 3 |");
    assertThat(section(page, "FILE_CHECK")).contains("takes only `alpha`.");
  }

  private static String section(String page, String endOfHeading) {
    int start = page.indexOf(endOfHeading + "\n");
    return page.substring(start, page.indexOf("\n## ", start));
  }
}
