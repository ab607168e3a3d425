package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code check} says about mistakes that newcomers make with sluice's own keywords. */
final class CommonMistakesTest {
  private static final String PAIR =
      "cluster {\n director lb1 192.0.2.11\n director lb2 192.0.2.12\n}\n";

  private static List<Diagnostic> check(String director, String text, String code) {
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector(director))
        .diagnostics()
        .stream()
        .filter(d -> d.code().equals(code))
        .toList();
  }

  private static String service(String line) {
    return PAIR
        + "virtual_server 192.0.2.10 80 {\n"
        + line
        + "\nreal_server 192.0.2.21 80 { }\n}\n";
  }

  @ParameterizedTest
  @CsvSource({
    "max_new_connections 10 000, extra-words, ERROR, max_new_connections 10000",
    "max_new_connections 50 %, extra-words, ERROR, max_new_connections",
    "max_new_connections 10.000, not-a-number, ERROR, write 10000 or 10",
    "slow_start 30 s, extra-words, WARNING, write: slow_start 30",
    "slow_start 5 min, extra-words, WARNING, 'means 5 s; for 5 min, write: slow_start 300'",
    "slow_start 500 ms, extra-words, WARNING, write: slow_start 0.5",
    "slow_start 2 h, extra-words, WARNING, means 2 s; the syntax is: slow_start 0..",
    "max_new_connections 10 k, extra-words, WARNING, 'means 10; for 10 k, write: max_new_connections 10000'",
    "max_new_connections 10 m, extra-words, WARNING, means 10; the syntax is",
    "server 192.0.2.22 80 { }, unknown-keyword, ERROR, real_server",
    "persistence_timeout 1 800, extra-words, WARNING, persistence_timeout",
    "maxconn 100, unknown-keyword, ERROR, uthreshold",
    "connection_log /dev/stdout, connection-log, WARNING, /var/log"
  })
  void aLineOfAService(String line, String code, Diagnostic.Severity severity, String remedy) {
    assertThat(check("lb1", service(line), code))
        .singleElement()
        .satisfies(d -> {
          assertThat(d.severity()).isEqualTo(severity);
          assertThat(d.remedy()).contains(remedy);
        });
  }

  @Test
  void aSplitPercentageInABlockOfSluiceIsAnError() {
    assertThat(check("lb1", PAIR + "site north {\n borrow_below 50 %\n}\n", "extra-words"))
        .singleElement()
        .satisfies(d -> {
          assertThat(d.severity()).isEqualTo(Diagnostic.Severity.ERROR);
          assertThat(d.remedy()).endsWith("borrow_below 50%");
        });
  }

  @Test
  void aSiteBlockOfDirectorsIsNotBlamedOnAMissingBrace() {
    String nested = "cluster {\n site north {\n director lb1 192.0.2.11\n }\n}\n";
    assertThat(check("lb1", nested, "missing-close-brace")).isEmpty();
    assertThat(check("lb1", nested, "unknown-keyword"))
        .singleElement()
        .satisfies(d -> assertThat(d.remedy()).endsWith("director NAME ADDRESS [site SITE]"));

    String unclosed = "cluster {\n director lb1 192.0.2.11\nsite north {\n borrow_below 1\n}\n";
    assertThat(check("lb1", unclosed, "missing-close-brace")).hasSize(1);
  }

  @Test
  void aDirectorCannotListenOnItsPeersAddress() {
    String common = PAIR + "api {\n listen 192.0.2.11:9180\n plain\n}\n";
    assertThat(check("lb1", common, LoadResult.LISTENS_ELSEWHERE)).isEmpty();
    assertThat(check("lb2", common, LoadResult.LISTENS_ELSEWHERE))
        .singleElement()
        .satisfies(d ->
            assertThat(d.remedy())
                .endsWith("'@lb1 listen 192.0.2.11:9180', '@lb2 listen 192.0.2.12:9180'"));
    assertThat(check("lb2", common.replace("listen", "@lb1 listen"), LoadResult.LISTENS_ELSEWHERE))
        .isEmpty();
  }
}
