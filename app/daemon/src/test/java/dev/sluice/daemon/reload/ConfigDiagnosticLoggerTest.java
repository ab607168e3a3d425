package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The log of a configuration with a thousand services that all have the same fault. */
class ConfigDiagnosticLoggerTest {
  private static final String FILE = "keepalived.conf";

  private static String services(int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(i ->
            """
            virtual_server 192.0.%d.%d 80 {
              lb_algo rr
              lb_kind DR
              protocol TCP
              real_server 10.0.0.1 80 {
              }
            }
            """
                .formatted(i / 250, 1 + i % 250))
        .collect(Collectors.joining());
  }

  private static LoadResult read(String text) {
    return ConfigLoader.parse("keepalived.conf", text, ConfigEnvironment.ofThisHost());
  }

  private static List<String> texts(List<ConfigDiagnosticLogger.Line> lines) {
    return lines.stream().map(ConfigDiagnosticLogger.Line::text).toList();
  }

  @Test
  void theSameRemarkIsShownAFewTimesAndCounted() {
    List<String> lines = texts(ConfigDiagnosticLogger.lines(read(services(0, 1000)), null, FILE));
    assertThat(lines).hasSize(11);
    assertThat(lines.getFirst()).contains("192.0.0.1:80/tcp has no health check");
    assertThat(lines.getLast())
        .isEqualTo("990 more [no-check]: 'sluice check keepalived.conf' shows all");
  }

  @Test
  void aReloadLogsOnlyNewDiagnostics() {
    LoadResult before = read(services(0, 1000));
    LoadResult after = read(services(0, 1001) + "nonsense\n");
    List<String> lines = texts(ConfigDiagnosticLogger.lines(after, before, FILE));
    assertThat(lines).hasSize(3);
    assertThat(lines).anyMatch(line -> line.contains("192.0.4.1:80/tcp has no health check"));
    assertThat(lines).anyMatch(line -> line.contains("nonsense"));
    assertThat(lines.getLast()).startsWith("same warnings as before: 1000");
  }

  @Test
  void anErrorIsLoggedEachTime() {
    LoadResult faulty = read("nonsense\n");
    assertThat(texts(ConfigDiagnosticLogger.lines(faulty, faulty, FILE)))
        .singleElement()
        .asString()
        .contains("nonsense");
  }
}
